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
#embed "../../../App/Migration/Procedures/Assets/functions.sh" suffix(, 0)
};

static const unsigned char migration_driver[] = {
#embed "../../../App/Migration/Procedures/Assets/driver.sh" suffix(, 0)
};

static const unsigned char migration_calls[] = {
#embed "../../../App/Migration/Procedures/Assets/calls.sh" suffix(, 0)
};

static const unsigned char migration_loader[] = {
#embed "../../../App/Migration/Procedures/Assets/stoat_loader.erl" suffix(, 0)
};

static const unsigned char migration_modules[] = {
#embed "../../../App/Migration/Procedures/Assets/stoat_account.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_blue_green.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_broker.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_clients.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_command.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_connections.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_definitions.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_hazards.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_holding.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_keeper.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_limits.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_message.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_mover.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_parameters.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_preflight.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_progress.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_record.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_replacement.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_replicas.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_routes.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_transfers.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_upgrade.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_watch.erl" suffix(, '\n', )
#embed "../../../App/Migration/Procedures/Assets/stoat_writer.erl" suffix(, '\n', )
0};

static const unsigned char settings_check[] = {
#embed "../../../App/Migration/Rehearsal/Assets/stoat_settings.erl" suffix(, 0)
};

static const unsigned char trace_module[] = {
#embed "../../../Cluster/Systems/RabbitMQ/Assets/stoat_trace.erl" suffix(, 0)
};

static const unsigned char raft_module[] = {
#embed "../../../Cluster/Systems/RabbitMQ/Assets/stoat_raft.erl" suffix(, 0)
};

static const unsigned char log_module[] = {
#embed "../../../Cluster/Systems/RabbitMQ/Assets/stoat_log.erl" suffix(, 0)
};

static const unsigned char failpoint_module[] = {
#embed "../../../Cluster/Systems/RabbitMQ/Assets/stoat_failpoint.erl" suffix(, 0)
};

static const unsigned char state_module[] = {
#embed "../../../Cluster/Systems/RabbitMQ/Assets/stoat_state.erl" suffix(, 0)
};

static const unsigned char storm_modules[] = {
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_raft_rules.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm_bugs.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm_disk.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm_faults.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm_hooks.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm_line.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm_links.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm_replica.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm_restarts.erl" suffix(, )
#embed "../../../Cluster/Systems/RabbitMQ/Assets/Storm/stoat_storm_steps.erl" suffix(, )
0};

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
const char *stoat_migration_calls(void) { return (const char *)migration_calls; }
const char *stoat_migration_loader(void) { return (const char *)migration_loader; }
const char *stoat_migration_modules(void) { return (const char *)migration_modules; }
const char *stoat_settings_check(void) { return (const char *)settings_check; }
const char *stoat_trace_module(void) { return (const char *)trace_module; }
const char *stoat_raft_module(void) { return (const char *)raft_module; }
const char *stoat_log_module(void) { return (const char *)log_module; }
const char *stoat_failpoint_module(void) { return (const char *)failpoint_module; }
const char *stoat_state_module(void) { return (const char *)state_module; }
const char *stoat_storm_modules(void) { return (const char *)storm_modules; }
const char *stoat_debian_script(void) { return (const char *)debian_script; }
const char *stoat_dashboard_style(void) { return (const char *)dashboard_style; }
const char *stoat_dashboard_script(void) { return (const char *)dashboard_script; }
