"""Writes five keys per second with redis-py. The argument is standalone, sentinel or cluster."""

import sys
import time
import uuid
from os import environ
from typing import Any

import redis


def connect(topology: str) -> redis.Redis | redis.RedisCluster:
    """Creates the client from the connection Secret."""
    if topology == "cluster":
        return redis.RedisCluster.from_url(environ["REDIS_uri"], dynamic_startup_nodes=environ["REDIS_tls"] != "true")
    if topology == "sentinel":
        login: dict[str, Any] = {"username": environ["REDIS_username"], "password": environ["REDIS_password"]}
        login["ssl"] = environ["REDIS_tls"] == "true"
        sentinels = [(host, int(port)) for host, port in (address.split(":") for address in environ["REDIS_sentinels"].split(","))]
        master: redis.Redis = redis.Sentinel(sentinels, sentinel_kwargs=login, **login).master_for(environ["REDIS_masterName"])
        return master
    return redis.Redis.from_url(environ["REDIS_uri"])


client = connect(sys.argv[1])
while True:
    key = f"shop:{uuid.uuid4()}"
    try:
        client.set(key, "ordered")
        print("acknowledged", key)
    except (redis.RedisError, redis.exceptions.RedisClusterException) as error:
        print("failed", repr(error))
    time.sleep(0.2)
