"""Adds 10 to a balance under the lock of kazoo or python-etcd3."""
import os
import socket
import sys

HOSTS, NAME = os.environ["LOCK_HOSTS"], os.environ["LOCK_NAME"]


def deposit(is_held):
    store = socket.create_connection(os.environ["DATA_HOSTS"].split(":"))
    replies = store.makefile()
    store.sendall(b"GET balance\r\n")
    balance = 0 if replies.readline().startswith("$-1") else int(replies.readline())
    if not is_held():
        sys.exit("lost the lock")
    store.sendall(b"SET balance %d\r\n" % (balance + 10))
    replies.readline()


def with_kazoo():
    from kazoo.client import KazooClient

    client = KazooClient(HOSTS, timeout=4)
    client.start()
    try:
        lock = client.Lock("/" + NAME)
        if not lock.acquire(timeout=None):
            sys.exit("the lock is busy")
        changes = []
        client.add_listener(changes.append)
        deposit(lambda: not changes)
        lock.release()
    finally:
        client.stop()


def with_etcd3():
    import etcd3

    lock = etcd3.client(*HOSTS.split(":")).lock(NAME, ttl=3)
    # The unchanged library can miss a release, and then waits for its whole timeout.
    while not lock.acquire(timeout=1):
        pass

    def is_held():
        lock.refresh()
        return lock.is_acquired()

    deposit(is_held)
    lock.release()


{"kazoo": with_kazoo, "etcd3": with_etcd3}[sys.argv[1]]()
