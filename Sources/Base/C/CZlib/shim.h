#ifndef STOAT_CZLIB_SHIM_H
#define STOAT_CZLIB_SHIM_H

#include <zlib.h>

#endif
