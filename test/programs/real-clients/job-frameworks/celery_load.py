"""Steady load on Celery: PORT once|singleton. Prints the lock of a task that it has revoked."""
import random
import sys
import threading
import time

from celery import Celery
from celery.signals import worker_ready
from celery_once import QueueOnce
from celery_singleton import Singleton

url, library = f"redis://127.0.0.1:{sys.argv[1]}", sys.argv[2]
app = Celery("shop", broker=url, backend=url)
app.conf.ONCE = {"backend": "celery_once.backends.Redis", "settings": {"url": url}}
app.conf.worker_redirect_stdouts = False


@app.task(name="shop.sync", base={"once": QueueOnce, "singleton": Singleton}[library], once={"graceful": True})
def sync(account_id):
    time.sleep(random.random() * 0.4)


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
    threading.Thread(target=produce, daemon=True).start()


app.worker_main(["--quiet", "worker", "--pool=threads", "--concurrency=6", "--without-gossip", "--without-mingle"])
