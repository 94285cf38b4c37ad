#ifndef STOAT_CSCRIPTS_H
#define STOAT_CSCRIPTS_H

/// The text of scripts/rabbitmq, which an installed program needs without a checkout.
const char *_Nonnull stoat_debian_script(void);

/// The texts of dashboard.css and dashboard.js in Sources/App/Nightly/Assets.
const char *_Nonnull stoat_dashboard_style(void);
const char *_Nonnull stoat_dashboard_script(void);

/// The texts of the shell files, stoat_loader.erl and the other Erlang modules in
/// Sources/App/Migration/Procedures/Assets.
const char *_Nonnull stoat_migration_functions(void);
const char *_Nonnull stoat_migration_driver(void);
const char *_Nonnull stoat_migration_calls(void);
const char *_Nonnull stoat_migration_loader(void);
const char *_Nonnull stoat_migration_modules(void);

/// The text of stoat_settings.erl in Sources/App/Migration/Rehearsal/Assets.
const char *_Nonnull stoat_settings_check(void);

/// The text of stoat_trace.erl in Sources/Cluster/Systems/RabbitMQ/Assets.
const char *_Nonnull stoat_trace_module(void);
const char *_Nonnull stoat_raft_module(void);
const char *_Nonnull stoat_log_module(void);

/// The text of stoat_failpoint.erl, in the same folder.
const char *_Nonnull stoat_failpoint_module(void);

/// The text of stoat_state.erl, in the same folder.
const char *_Nonnull stoat_state_module(void);

/// The texts of all modules in its folder Storm, one after the other.
const char *_Nonnull stoat_storm_modules(void);

/// The texts of run.sh and reproduce.py in Sources/App/BugReports/Assets.
const char *_Nonnull stoat_reproduction_shell(void);
const char *_Nonnull stoat_reproduction_parts(void);

#endif
