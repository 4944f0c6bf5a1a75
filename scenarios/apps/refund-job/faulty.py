"""Pays the refunds that are due.

Bug: a holder that is paused before COMMIT has paid a refund that its successor pays again.
"""
import os
from urllib.request import Request, urlopen

import psycopg2
import redis

lock = redis.from_url(os.environ["REDIS_URL"]).lock("lock:refunds", timeout=3)
db = psycopg2.connect(os.environ["DATABASE_URL"])

with lock, db, db.cursor() as cursor:
    cursor.execute("SELECT id, cents FROM refunds WHERE NOT paid")
    for refund, cents in cursor.fetchall():
        request = Request(os.environ["BANK_URL"] + "/payouts", f"id={refund}&cents={cents}".encode())
        urlopen(request).close()
        cursor.execute("UPDATE refunds SET paid = true WHERE id = %s", [refund])
