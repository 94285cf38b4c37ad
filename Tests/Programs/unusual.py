"""Programs that misbehave in the way that their argument names."""

import os
import signal
import socket
import sys
import time
from urllib.parse import urlparse

import pika

url = os.environ["AMQP_URL"]
print("pid", os.getpid(), flush=True)
if sys.argv[1] == "malformed":
    for data in (b"\r\n", b"AMQP\0\0\x09\x01\x01\0\0\xff\xff\xff\xf0junk"):
        with socket.create_connection(("127.0.0.1", urlparse(url).port)) as peer:
            peer.sendall(data)
            peer.recv(100)
if sys.argv[1] == "stubborn":
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    if os.fork() == 0:
        os.setsid()
        print("pid", os.getpid(), flush=True)
        time.sleep(600)
channel = pika.BlockingConnection(pika.URLParameters(url)).channel()
channel.queue_declare(sys.argv[1], durable=True)
channel.confirm_delivery()
body = b"Quince, " * (16 << 20 if sys.argv[1] == "large" else 1)
channel.basic_publish("", sys.argv[1], body)
print("intact", channel.basic_get(sys.argv[1], auto_ack=True)[2] == body, flush=True)
time.sleep(600)
