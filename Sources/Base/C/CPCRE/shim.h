#ifndef STOAT_CPCRE_SHIM_H
#define STOAT_CPCRE_SHIM_H

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#endif
