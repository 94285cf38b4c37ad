#ifndef STOAT_CYAML_SHIM_H
#define STOAT_CYAML_SHIM_H

#include <yaml.h>

#endif
