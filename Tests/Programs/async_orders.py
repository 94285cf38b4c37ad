"""A careful aio-pika publisher or consumer, for application_gate.py.

async_orders.py publish|consume

With aio-pika 9.5.5, a publish on a robust connection can hang for ever after a reset, despite its
timeout. The publisher therefore has its own deadline, and reconnects by itself.
"""

import asyncio
import contextlib
import os
import sys

import aio_pika

FAILURES = (aio_pika.exceptions.AMQPError, OSError, RuntimeError, TimeoutError)


async def open_queue(connect):
    connection = await connect(os.environ["AMQP_URL"])
    channel = await connection.channel()
    await channel.set_qos(prefetch_count=10)
    return connection, channel, await channel.declare_queue("orders", durable=True)


async def publish():
    number, connection = 0, None
    while True:
        try:
            connection, channel, _ = await asyncio.wait_for(open_queue(aio_pika.connect), 10)
            while True:
                message = aio_pika.Message(b"order", message_id=f"order-{number}", delivery_mode=2)
                await asyncio.wait_for(channel.default_exchange.publish(message, "orders"), 10)
                number += 1
                await asyncio.sleep(0.04)
        except (*FAILURES, asyncio.CancelledError) as error:
            print("reconnecting after", repr(error), flush=True)
        if connection:
            with contextlib.suppress(*FAILURES):
                await asyncio.wait_for(connection.close(), 1)
        await asyncio.sleep(0.3)


async def handle(message):
    await message.ack()


async def consume():
    _connection, _channel, queue = await open_queue(
        lambda url: aio_pika.connect_robust(url, reconnect_interval=1)
    )
    await queue.consume(handle)
    await asyncio.Future()


asyncio.run({"publish": publish, "consume": consume}[sys.argv[1]]())
