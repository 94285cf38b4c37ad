"""A careful aio-pika publisher or consumer, for application_gate.py.

async_orders.py publish|consume
"""

import asyncio
import itertools
import os
import sys

import aio_pika


async def publish(channel):
    for number in itertools.count():
        message = aio_pika.Message(b"order", message_id=f"order-{number}", delivery_mode=2)
        while True:
            try:
                await channel.default_exchange.publish(message, "orders", timeout=5)
                break
            except (aio_pika.exceptions.AMQPError, OSError, RuntimeError, TimeoutError) as error:
                print("resending after", repr(error), flush=True)
                await asyncio.sleep(0.3)
        await asyncio.sleep(0.04)


async def handle(message):
    await message.ack()


async def main(role):
    connection = await aio_pika.connect_robust(os.environ["AMQP_URL"], reconnect_interval=1)
    channel = await connection.channel()
    await channel.set_qos(prefetch_count=10)
    queue = await channel.declare_queue("orders", durable=True)
    if role == "publish":
        await publish(channel)
    await queue.consume(handle)
    await asyncio.Future()


asyncio.run(main(sys.argv[1]))
