#ifndef STOAT_CSQLITE_SHIM_H
#define STOAT_CSQLITE_SHIM_H

#include <sqlite3.h>

#endif
