#ifndef STOAT_CSHA256_SHIM_H
#define STOAT_CSHA256_SHIM_H

// libcrypto's low-level SHA-256, for the static stoat-node. The EVP interface would link in all of
// libcrypto, and load the configuration and the providers of the host that it runs on.
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

#endif
