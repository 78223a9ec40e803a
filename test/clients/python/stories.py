"""Tells one story with a client in Python, and ends with an exception where it goes wrong.

    stories.py STORY HOST:PORT

`etcd3` speaks gRPC, `etcd3gw` JSON over HTTP.
"""

import io
import os
import sys
import threading
import time
import traceback

import etcd3
import etcd3gw


def expect(what, got, wanted):
    if got != wanted:
        raise AssertionError(f"{what}: {got!r}, expected {wanted!r}")


def keys(host, port):
    """Reads, writes and transactions."""
    client = etcd3.client(host=host, port=port)
    client.put("py/a", "1")
    expect("put_if_not_exists", client.put_if_not_exists("py/a", "2"), False)
    expect("replace", client.replace("py/a", "1", "2"), True)
    value, metadata = client.get("py/a")
    expect("get", (value, metadata.key, metadata.version), (b"2", b"py/a", 2))
    client.put("py/b", "1")
    found = [value for value, _ in client.get_prefix("py/", sort_order="descend")]
    expect("get_prefix", found, [b"1", b"2"])
    t = client.transactions
    done, answers = client.transaction(
        compare=[t.value("py/a") == "2", t.version("py/b") > 0, t.create("py/none") == 0],
        success=[t.put("py/c", "3"), t.get("py/c"), t.delete("py/a")],
        failure=[t.get("py/a")],
    )
    expect("transaction", (done, answers[1][0][0]), (True, b"3"))
    done, _ = client.transaction(compare=[t.value("py/c") == "2"], success=[], failure=[])
    expect("transaction", done, False)
    expect("delete_prefix", client.delete_prefix("py/").deleted, 2)
    expect("status", client.status().db_size > 0, True)
    expect("members", len(list(client.members)), 3)
    saved = io.BytesIO()
    client.snapshot(saved)
    expect("the end of a snapshot", len(saved.getvalue()) % 512, 32)


def watches(host, port):
    """A prefix and single keys, many of them on one stream; one is cancelled."""
    client = etcd3.client(host=host, port=port)
    revision = client.put("watch/0", "first").header.revision
    events, cancel = client.watch_prefix("watch/", start_revision=revision, prev_kv=True)
    seen = {}
    each = threading.Semaphore(0)

    def note(response):
        for event in response.events:
            seen[event.key] = event.value
            each.release()

    ids = [client.add_watch_callback(f"watch/{n}", note) for n in range(1, 21)]
    for n in range(1, 21):
        client.put(f"watch/{n}", str(n))
    for _ in ids:
        expect("an event for each watch", each.acquire(timeout=30), True)
    expect("what they saw", seen, {b"watch/%d" % n: b"%d" % n for n in range(1, 21)})
    client.cancel_watch(ids[0])
    client.put("watch/1", "unseen")
    client.delete("watch/0")
    history = []
    for event in events:
        history.append((type(event).__name__, event.key, event.value))
        if isinstance(event, etcd3.events.DeleteEvent):
            expect("the value before", event.prev_value, b"first")
            break
    cancel()
    expect("the first event", history[0], ("PutEvent", b"watch/0", b"first"))
    expect("events of the prefix", len(history), 23)
    expect("the cancelled watch", seen[b"watch/1"], b"1")


def leases(host, port):
    """Granted, kept, and over: then the key is gone."""
    client = etcd3.client(host=host, port=port)
    lease = client.lease(3)
    client.put("lease/key", "1", lease=lease)
    expect("granted", lease.granted_ttl, 3)
    expect("keys", list(lease.keys), [b"lease/key"])
    for _ in range(5):
        time.sleep(1)
        expect("refreshed", [answer.TTL for answer in lease.refresh()], [3])
    expect("a key whose lease is kept", client.get("lease/key")[0], b"1")
    event = client.watch_once("lease/key", timeout=30)
    expect("what happened to the key", type(event).__name__, "DeleteEvent")
    chosen = client.lease(60, lease_id=4711)
    expect("a chosen id", chosen.id, 4711)
    chosen.revoke()


def locks(host, port):
    """Ten threads, one lock."""
    count = [0]

    def hold():
        client = etcd3.client(host=host, port=port)
        lock = client.lock("counter", ttl=60)
        # The library begins to watch only after it found the lock taken. It misses a release in between, and would wait for ever.
        while not lock.acquire(timeout=10):
            pass
        before = count[0]
        time.sleep(0.02)
        count[0] = before + 1
        lock.release()

    threads = [threading.Thread(target=hold) for _ in range(10)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    expect("the count", count[0], 10)
    client = etcd3.client(host=host, port=port)
    first, second = client.lock("one"), client.lock("one")
    expect("the first", first.acquire(), True)
    expect("the second", second.acquire(timeout=1), False)
    expect("released", first.release(), True)
    expect("the second again", second.acquire(), True)


def gateway(host, port):
    """The same over HTTP and JSON."""
    client = etcd3gw.client(host=host, port=port, api_path=None)
    expect("the path of the API", client.api_path, "/v3/")
    client.put("gw/a", "1")
    expect("get", client.get("gw/a"), [b"1"])
    expect("create", (client.create("gw/a", "2"), client.create("gw/b", "2")), (False, True))
    expect("replace", client.replace("gw/a", "1", "3"), True)
    expect("get_prefix", [value for value, _ in client.get_prefix("gw/")], [b"3", b"2"])
    lease = client.lease(60)
    client.put("gw/leased", "1", lease=lease)
    expect("ttl", 50 < lease.ttl() <= 60, True)
    expect("refresh", lease.refresh(), 60)
    expect("keys", lease.keys(), [b"gw/leased"])
    events, cancel = client.watch_prefix("gw/")
    client.put("gw/c", "3")
    expect("an event", next(events)["kv"]["value"], b"3")
    cancel()
    lease.revoke()
    expect("a key whose lease was revoked", client.get("gw/leased"), [])
    with client.lock("gw", ttl=60) as lock:
        expect("locked", lock.is_acquired(), True)
        expect("a second lock", client.lock("gw", ttl=60).acquire(), False)
    expect("delete_prefix", client.delete_prefix("gw/"), True)
    expect("members", len(client.members()), 3)


stories = {story.__name__: story for story in (keys, watches, leases, locks, gateway)}

if __name__ == "__main__":
    host, port = sys.argv[2].split(":")
    try:
        stories[sys.argv[1]](host, int(port))
        status = 0
    except Exception:
        traceback.print_exc()
        status = 1
    # Threads of a client that waits for events would hold the process.
    sys.stderr.flush()
    os._exit(status)
