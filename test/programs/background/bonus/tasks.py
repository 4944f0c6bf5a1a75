"""Huey keeps a task's lock and its result in one hash. The faulty variant checks before it takes the lock."""
import os

import redis
from huey import RedisHuey

huey = RedisHuey("shop", url=os.environ["REDIS_URL"])
data = redis.Redis.from_url(os.environ["REDIS_URL"])


@huey.task(retries=3, retry_delay=1)
def grant_bonus():
    checks_early = os.environ["VARIANT"] == "faulty"
    granted = checks_early and data.get("granted")
    with huey.lock_task("bonus"):
        if not checks_early:
            granted = data.get("granted")
        if not granted:
            data.pipeline().set("granted", 1).incrby("balance", 10).execute()
    return "done"
