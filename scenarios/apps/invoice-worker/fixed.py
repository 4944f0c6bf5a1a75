"""Issues invoices with consecutive numbers, in an endless loop.

Fix: a conditional write. The number is used only if the counter still has the value that was read.
"""
import os
import time

import psycopg2
from kazoo.client import KazooClient

zookeeper = KazooClient(os.environ["ZOOKEEPER_HOSTS"], timeout=4)
zookeeper.start()
db = psycopg2.connect(os.environ["DATABASE_URL"])
db.autocommit = True

while True:
    with zookeeper.Lock("/locks/invoices"), db.cursor() as cursor:
        cursor.execute("SELECT last FROM numbering")
        number = cursor.fetchone()[0] + 1
        cursor.execute("UPDATE numbering SET last = %s WHERE last = %s", [number, number - 1])
        if cursor.rowcount == 1:
            cursor.execute("INSERT INTO invoices VALUES (%s)", [number])
    time.sleep(0.5)
