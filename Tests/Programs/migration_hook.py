#!/usr/bin/python3 -IS
"""MIGRATE_HOOK in the tests of migrate.sh: passes its arguments to the test at HOOK_SOCKET."""

import json
import os
import signal
import socket
import sys

signal.signal(signal.SIGINT, signal.SIG_DFL)
with socket.socket(socket.AF_UNIX) as link:
    link.connect(os.environ["HOOK_SOCKET"])
    link.sendall(json.dumps(sys.argv[1:]).encode() + b"\n")
    sys.exit(link.recv(1) != b"0")
