"""Sends five tasks per second with Celery, and runs a worker for them."""

import multiprocessing
import os
import time
import uuid
from os import environ

from amqp.exceptions import AMQPError, MessageNacked
from celery import Celery
from kombu.exceptions import OperationalError

app = Celery("shop", broker=environ["RABBITMQ_uri"])
app.conf.update(
    task_default_queue_type="quorum",
    task_default_exchange_type="topic",
    task_acks_late=True,
    broker_transport_options={"confirm_publish": True},
    broker_use_ssl=environ["RABBITMQ_tls"] == "true" and {"server_hostname": environ["RABBITMQ_host"]},
)


def report(line: str) -> None:
    """Prints a line in one write, because several processes share the output."""
    os.write(1, f"{line}\n".encode())


@app.task(name="ship")
def ship(order: str) -> None:
    """Runs in the worker."""
    report(f"received {order}")


def send() -> None:
    """Stands in for a web application."""
    while True:
        order = str(uuid.uuid4())
        try:
            ship.delay(order)
            report(f"acknowledged {order}")
        except (OperationalError, AMQPError, MessageNacked) as error:
            report(f"failed {error!r}")
        time.sleep(0.2)


if __name__ == "__main__":
    multiprocessing.Process(target=send, daemon=True).start()
    app.worker_main(["worker"])
