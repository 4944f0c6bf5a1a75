# Charges each active plan for the current hour, under a python-redis-lock lock.
# faulty: the lock blocks, so the second replica waits its turn and charges the same hour again.
# fixed: the hour is claimed in the same statement as the charge.
import os
from contextlib import closing

import psycopg2
import redis
import redis_lock

cache = redis.Redis.from_url(os.environ["REDIS_URL"])


def charge_hour():
    # A constant, so that a test which runs across the end of an hour has the same work throughout.
    hour = "2031-01-31T09"
    with redis_lock.Lock(cache, "hourly-charge", expire=60, auto_renewal=True):
        with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db, db.cursor() as sql:
            if os.environ.get("VARIANT") == "fixed":
                sql.execute(
                    """WITH due AS (UPDATE plan SET charged_hour = %s WHERE charged_hour IS DISTINCT FROM %s RETURNING id, cents)
                       INSERT INTO charge (plan, hour, cents) SELECT id, %s, cents FROM due""",
                    (hour, hour, hour),
                )
                return
            sql.execute("SELECT id, cents FROM plan")
            for plan, cents in sql.fetchall():
                sql.execute("INSERT INTO charge (plan, hour, cents) VALUES (%s, %s, %s)", (plan, hour, cents))
