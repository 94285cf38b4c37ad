#include "scripts.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

// The compiler lists the script as a dependency, so editing it rebuilds the program.
static const unsigned char debian_script[] = {
#embed "../../../../scripts/rabbitmq" suffix(, 0)
};

const char *stoat_debian_script(void) { return (const char *)debian_script; }
