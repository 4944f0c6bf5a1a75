"""Pays the refunds that are due.

Fix: an idempotency key lets the bank recognize a repeated payout.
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
        request.add_header("Idempotency-Key", f"refund-{refund}")
        urlopen(request).close()
        cursor.execute("UPDATE refunds SET paid = true WHERE id = %s", [refund])
