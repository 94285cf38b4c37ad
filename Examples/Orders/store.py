#!/usr/bin/python3
"""Writes the orders from $AMQP_URL to orders.db, and acks them once a second.

With --idempotent, it ignores an order that the database already has.
"""

import os
import sqlite3
import sys
import time

import pika  # type: ignore[import]

INSERT = "INSERT INTO orders VALUES (:id)"
INSERT_ONCE = "INSERT INTO orders SELECT :id WHERE :id NOT IN orders"


def store(connection: pika.BlockingConnection, database: sqlite3.Connection) -> None:
    channel = connection.channel()
    channel.queue_declare("orders", durable=True)
    channel.basic_qos(prefetch_count=500)
    unacked, acked_at = 0, time.monotonic()
    for delivery, _, order in channel.consume("orders", inactivity_timeout=0.2):
        if delivery:
            statement = INSERT_ONCE if "--idempotent" in sys.argv else INSERT
            database.execute(statement, {"id": order.decode()})
            database.commit()
            unacked = delivery.delivery_tag
        if unacked and time.monotonic() - acked_at >= 1:
            channel.basic_ack(unacked, multiple=True)
            unacked, acked_at = 0, time.monotonic()


def main() -> None:
    database = sqlite3.connect("orders.db")
    database.execute("CREATE TABLE IF NOT EXISTS orders (id TEXT)")
    while True:
        try:
            with pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])) as connection:
                store(connection, database)
        except pika.exceptions.AMQPError as error:
            print("reconnecting after", repr(error), flush=True)
        time.sleep(0.5)


main()
