#include "scripts.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

// The compiler lists each file as a dependency, so editing one rebuilds the program.
static const unsigned char debian_script[] = {
#embed "../../../../scripts/rabbitmq" suffix(, 0)
};

static const unsigned char dashboard_style[] = {
#embed "../../../App/Nightly/Assets/dashboard.css" suffix(, 0)
};

static const unsigned char dashboard_script[] = {
#embed "../../../App/Nightly/Assets/dashboard.js" suffix(, 0)
};

static const unsigned char migration_functions[] = {
#embed "../../../App/Procedures/Assets/functions.sh" suffix(, 0)
};

static const unsigned char migration_driver[] = {
#embed "../../../App/Procedures/Assets/driver.sh" suffix(, 0)
};

static const unsigned char reproduction_shell[] = {
#embed "../../../App/BugReports/Assets/run.sh" suffix(, 0)
};

static const unsigned char reproduction_parts[] = {
#embed "../../../App/BugReports/Assets/reproduce.py" suffix(, 0)
};

const char *stoat_reproduction_shell(void) { return (const char *)reproduction_shell; }
const char *stoat_reproduction_parts(void) { return (const char *)reproduction_parts; }
const char *stoat_migration_functions(void) { return (const char *)migration_functions; }
const char *stoat_migration_driver(void) { return (const char *)migration_driver; }
const char *stoat_debian_script(void) { return (const char *)debian_script; }
const char *stoat_dashboard_style(void) { return (const char *)dashboard_style; }
const char *stoat_dashboard_script(void) { return (const char *)dashboard_script; }
