#ifndef STOAT_CLIBSSL_SHIM_H
#define STOAT_CLIBSSL_SHIM_H

#include <openssl/err.h>
#include <openssl/ssl.h>

/* What OpenSSL offers as macros, which Swift cannot call. */

static inline long stoat_ssl_set_server_name(SSL *connection, const char *name) {
  return SSL_set_tlsext_host_name(connection, name);
}

/* Writes may take a part of what they are given, and go on from another buffer. */
static inline void stoat_ssl_write_in_parts(SSL_CTX *context) {
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
}

#endif
