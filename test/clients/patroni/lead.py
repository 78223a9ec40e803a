"""Patroni reads its settings from the environment, takes the leader's lock and renews it. No PostgreSQL runs."""
from patroni.config import Config
from patroni.dcs import get_dcs

store = get_dcs(Config("", validator=None))
store.get_cluster()
assert store.touch_member({"state": "running"})
assert store.attempt_to_acquire_leader()
assert store.update_leader(store.get_cluster(), 1)
print(store.get_cluster().leader.name)
