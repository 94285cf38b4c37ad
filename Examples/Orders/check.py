#!/usr/bin/python3
"""Fails unless orders.db has every order exactly once. publish.py numbers them from 0.

With --list, it only prints the orders.
"""

import sqlite3
import sys

rows = sqlite3.connect("orders.db").execute("SELECT id FROM orders").fetchall()
if "--list" in sys.argv:
    for (order,) in rows:
        print("stored", order)
    sys.exit()
numbers = [int(order.split("-")[1]) for (order,) in rows]
repeated = len(numbers) - len(set(numbers))
missing = max(numbers) + 1 - len(set(numbers))
print(f"{len(numbers)} rows: {repeated} inserted twice, {missing} missing")
sys.exit(1 if repeated or missing else 0)
