"""Steady load on Celery: PORT once|singleton. Prints the lock of a task that it has revoked.

With SET_UP=revoked, it prints the lock of one task that was revoked while it runs.
Another worker stores that state: the one with SET_UP=idle.
"""
import os
import random
import sys
import threading
import time

from celery import Celery
from celery.signals import worker_ready
from celery_once import QueueOnce
from celery_singleton import Singleton

url, library = f"redis://127.0.0.1:{sys.argv[1]}", sys.argv[2]
set_up = os.environ.get("SET_UP")
app = Celery("shop", broker=url, backend=url)
app.conf.ONCE = {"backend": "celery_once.backends.Redis", "settings": {"url": url}}
app.conf.worker_redirect_stdouts = False


@app.task(name="shop.sync", base={"once": QueueOnce, "singleton": Singleton}[library], once={"graceful": True})
def sync(account_id):
    time.sleep(random.random() * 0.4)


@app.task(name="shop.slow", base=Singleton, bind=True)
def slow(self):
    task = self.AsyncResult(self.request.id)
    while task.state != "REVOKED":
        task.revoke()
        time.sleep(0.1)
    print("live", self.generate_lock(self.name), flush=True)
    time.sleep(600)


def produce():
    lost = sync.apply_async([-1], countdown=2)
    lost.revoke()
    while lost.state != "REVOKED":
        time.sleep(0.1)
    print("lost", sync.get_key([-1]) if library == "once" else sync.generate_lock(sync.name, [-1]), flush=True)
    while True:
        sync.apply_async([random.randrange(100)], countdown=random.choice([None, None, 1]), priority=random.choice([0, 6]))
        time.sleep(0.02)


@worker_ready.connect
def start(**_):
    if set_up != "idle":
        threading.Thread(target=slow.delay if set_up else produce, daemon=True).start()


role = ["--hostname=idle", "--queues=idle"] if set_up == "idle" else []
app.worker_main(["--quiet", "worker", "--pool=threads", "--concurrency=6", "--without-gossip", "--without-mingle", *role])
