#ifndef STOAT_CARCHIVE_SHIM_H
#define STOAT_CARCHIVE_SHIM_H

#include <archive.h>
#include <archive_entry.h>

#endif
