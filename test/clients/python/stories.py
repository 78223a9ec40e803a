"""Tells one story with a client in Python, and ends with an exception where it goes wrong.

    stories.py STORY URL,URL,...

`etcd3` speaks gRPC, `etcd3gw` JSON over HTTP.
"""

import contextlib
import os
import queue
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

import etcd3
import etcd3gw
from etcd3gw.watch import Watcher


def expect(what, got, wanted):
    if got != wanted:
        raise AssertionError(f"{what}: {got!r}, expected {wanted!r}")


def address():
    """The first member, with the client's certificates. Both libraries take these arguments."""
    url = urlsplit(sys.argv[2].split(",")[0])
    folder = os.environ.get("STORY_TLS")
    files = {"ca_cert": "ca.crt", "cert_cert": "tls.crt", "cert_key": "tls.key"} if folder else {}
    return {"host": url.hostname, "port": url.port, **{name: os.path.join(folder, file) for name, file in files.items()}}


def connect(**options):
    user, password = os.environ.get("STORY_USER"), os.environ.get("STORY_PASSWORD")
    return etcd3.client(**address(), user=user, password=password, **options)


def connect_gateway():
    protocol = "https" if "STORY_TLS" in os.environ else "http"
    client = etcd3gw.client(**address(), protocol=protocol, api_path=None, timeout=60)
    # Otherwise REQUESTS_CA_BUNDLE would replace the CA.
    client.session.trust_env = False
    if "STORY_USER" in os.environ:
        # The library cannot sign in.
        user = {"name": os.environ["STORY_USER"], "password": os.environ["STORY_PASSWORD"]}
        client.session.headers["Authorization"] = client.post(client.get_url("/auth/authenticate"), json=user)["token"]
    return client


def expect_concurrent_writes(new_client, prefix, seen):
    """Eight clients write at once. The queue `seen` must get the key of each write, in the order of the revisions."""

    def write(writer):
        client = new_client()
        for n in range(25):
            client.put(f"{prefix}{writer}/{n}", "1")

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(write, range(8)))
    written = sorted((metadata.mod_revision, metadata.key) for _, metadata in connect().get_prefix(prefix))
    expect("writes", len(written), 200)
    expect("events", [seen.get(timeout=30) for _ in written], [key for _, key in written])


def keys():
    """Reads, writes and transactions."""
    client = connect()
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
    expect("members", len(list(client.members)), 3)


def snapshot():
    """The calls that need root."""
    client = connect()
    expect("status", client.status().db_size > 0, True)
    with open(os.environ["STORY_SNAPSHOT"], "wb") as saved:
        client.snapshot(saved)
        expect("the end of a snapshot", saved.tell() % 512, 32)


def watches():
    """A prefix and single keys, many of them on one stream; one is cancelled."""
    client = connect()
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


def busy_watch():
    seen = queue.Queue()

    def note(response):
        for event in response.events:
            seen.put(event.key)

    client = connect()
    client.add_watch_prefix_callback("busy-py/", note)
    expect_concurrent_writes(connect, "busy-py/", seen)


def quiet_watch():
    """The client pings far more often than gRPC's servers allow by default."""
    client = connect(grpc_options=[("grpc.keepalive_time_ms", 500), ("grpc.http2.max_pings_without_data", 0)])
    seen = queue.Queue()
    client.add_watch_callback("quiet", seen.put)
    with contextlib.suppress(queue.Empty):
        expect("the watch during the pings", seen.get(timeout=8), "silent")
    connect().put("quiet", "1")
    expect("the event", seen.get(timeout=30).events[0].value, b"1")


def leases():
    """Granted, kept, and over: then the key is gone."""
    client = connect()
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


def locks():
    """Ten threads, one lock."""
    count = [0]

    def hold():
        client = connect()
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
    client = connect()
    first, second = client.lock("one"), client.lock("one")
    expect("the first", first.acquire(), True)
    expect("the second", second.acquire(timeout=1), False)
    expect("released", first.release(), True)
    expect("the second again", second.acquire(), True)


def gateway():
    """The same over HTTP and JSON."""
    client = connect_gateway()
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


def gateway_busy_watch():
    """The library parses each chunk of the response as one answer."""
    seen = queue.Queue()
    client = connect_gateway()
    # It does not wait until the watch is created, so the watch begins at a known revision.
    revision = connect().put("before-busy-gw", "1").header.revision
    Watcher(client, "busy-gw/", lambda event: seen.put(event["kv"]["key"]), range_end="busy-gw0", start_revision=revision)
    expect_concurrent_writes(connect_gateway, "busy-gw/", seen)


def gateway_large_value():
    """The library reads no answer before it has sent the whole request."""
    client = connect_gateway()
    try:
        expect("the put", client.put("gw-large", "x" * 12_000_000), "refused")
    except etcd3gw.exceptions.Etcd3Exception as error:
        expect(f"the reason in {error.detail_text!r}", "larger than max" in error.detail_text, True)
    expect("the next call", client.get("gw-large"), [])


stories = {
    story.__name__.replace("_", "-"): story
    for story in (keys, snapshot, watches, busy_watch, quiet_watch, leases, locks, gateway, gateway_busy_watch, gateway_large_value)
}

if __name__ == "__main__":
    try:
        stories[sys.argv[1]]()
        status = 0
    except Exception:
        traceback.print_exc()
        status = 1
    # Threads of a client that waits for events would hold the process.
    sys.stderr.flush()
    os._exit(status)
