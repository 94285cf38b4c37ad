#!/usr/bin/python3
"""Runs migrate.sh on real nodes in named situations, by default in all of them.

    migration_cases.py STOAT [NAME...]

It needs RabbitMQ 3.13.7, for blue-green also 4.2.5, and for unsynchronised-mirrors 3.12.13.
A failing case keeps its logs in a directory under TMPDIR.

    CELERY_VENV        a virtual environment with Celery 5.5 or later, for the cases celery-*
    CELERY_TASKS       a file to use instead of migration_tasks.py
    RABBITMQ_VERSIONS  another source and target, such as "3.10.8 4.3.6"
    REAL_RABBITMQCTL   if set, `rabbitmqctl eval` is not replaced by erl_call

Exit codes: 0 all cases passed, 1 one failed, 2 wrong usage.
"""

import sys

import migration_check_cases
import migration_client_cases
import migration_definition_cases
import migration_limit_cases
import migration_loss_cases
import migration_recovery_cases
from migration_clusters import Pool
from migration_operator import Operator, exit_on_signals, explain

CASES = migration_check_cases.CASES | migration_recovery_cases.CASES | migration_loss_cases.CASES
CASES |= migration_limit_cases.CASES | migration_client_cases.CASES
CASES |= migration_definition_cases.CASES


def passes(stoat, pool, name):
    operator = Operator(stoat, pool, name)
    try:
        with operator:
            CASES[name](operator)
            assert not operator.triggers, f"the script never called {list(operator.triggers)}"
    except Exception as error:  # noqa: BLE001 (the other cases still run)
        print(f"FAILED: {name}: {explain(error)}; see {operator.directory}", flush=True)
        return False
    print(f"ok: {name}", flush=True)
    return True


def main(stoat="--help", *names):
    if stoat.startswith("-") or set(names) - CASES.keys():
        print(__doc__, "The cases are:", *CASES, sep="\n", file=sys.stderr)
        return 2
    exit_on_signals()
    with Pool() as pool:
        failed = [name for name in names or CASES if not passes(stoat, pool, name)]
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
