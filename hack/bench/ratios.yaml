# The measured ratio of each regression in figures.ts. `make bench` fails if all its rounds are clearly worse.
# A new ratio here is a new limit: take it from a run on a quiet machine, beside the default version of etcd.

etcdctl snapshot save, JSON, embedded to etcd: 1.44
etcdctl snapshot save, hardly compresses, embedded to etcd: 1.33
speed of gzip write, JSON, to raft-snapshot: 3.22
speed of zstd write, JSON, to raft-snapshot: 5.67
speed of gzip verify, JSON, to raft-snapshot: 1.09
speed of zstd verify, JSON, to raft-snapshot: 1.33
speed of gzip write, hardly compresses, to raft-snapshot: 2.14
speed of zstd write, hardly compresses, to raft-snapshot: 4.03
speed of gzip verify, hardly compresses, to raft-snapshot: 0.445
speed of zstd verify, hardly compresses, to raft-snapshot: 0.474

conversion of 2 GB, to etcdutl and sha256sum: 1.51

CPU time, external to own: 0.92
resident memory, external to own: 1.07
requests to the API server, external to own: 1
requests to members, external to own: 0.87
CPU time, Vaults to external etcds: 1.17
resident memory, Vaults to external etcds: 0.94

embedded, apply to three Ready, to bare embedded: 2.08
embedded, deleted follower back, to bare embedded: 1.48
"embedded, outage: `kill -9` of the leader, to bare etcd": 0.0385
etcd, apply to three Ready, to bare etcd: 2.6
etcd, deleted follower back, to bare etcd: 2.01
"etcd, outage: `kill -9` of the leader, to bare etcd": 0.991

memory, new member, to etcd: 2.33
memory, 250,000 puts of 256 bytes to 100,000 keys, to etcd: 1.52
memory, 150,000 keys of 1 KiB, to etcd: 1.65

CPU time of a leader per put, 64 clients, to etcd: 0.434
CPU time of a follower per put, 64 clients, to etcd: 0.607
CPU time of a leader per put, 256 clients, to etcd: 0.374
CPU time of a follower per put, 256 clients, to etcd: 0.416

puts of 1 client, per second, to etcd: 1.18
puts of 1 client, p99, to etcd: 0.463
puts of 16 clients, per second, to etcd: 1.58
puts of 16 clients, p99, to etcd: 0.701
puts of 64 clients, per second, to etcd: 1.72
puts of 64 clients, p99, to etcd: 0.899
puts of 256 clients, per second, to etcd: 2.24
puts of 256 clients, p99, to etcd: 0.417
puts of 1 client, +1 ms, per second, to etcd: 1.05
puts of 1 client, +1 ms, p99, to etcd: 0.522
puts of 16 clients, +1 ms, per second, to etcd: 1.44
puts of 16 clients, +1 ms, p99, to etcd: 0.836
puts of 64 clients, +1 ms, per second, to etcd: 1.75
puts of 64 clients, +1 ms, p99, to etcd: 0.606
puts of 256 clients, +1 ms, per second, to etcd: 2.17
puts of 256 clients, +1 ms, p99, to etcd: 0.433
puts of 1 client, +10 ms, per second, to etcd: 1.1
puts of 1 client, +10 ms, p99, to etcd: 0.601
puts of 16 clients, +10 ms, per second, to etcd: 1.99
puts of 16 clients, +10 ms, p99, to etcd: 0.436
puts of 64 clients, +10 ms, per second, to etcd: 2.18
puts of 64 clients, +10 ms, p99, to etcd: 0.556
puts of 256 clients, +10 ms, per second, to etcd: 1.65
puts of 256 clients, +10 ms, p99, to etcd: 0.708

linearizable ranges, per second, to etcd: 2.01
linearizable ranges, p99, to etcd: 0.606
serializable ranges, per second, to etcd: 2.11
serializable ranges, p99, to etcd: 0.416

events to 100 watchers, per second, to etcd: 2.11
events to 100 watchers, p99, to etcd: 0.612
events to 10,000 watchers, per second, to etcd: 1.8
events to 10,000 watchers, p99, to etcd: 0.577
keep-alives of 10,000 leases, per second, to etcd: 4.29
keep-alives of 10,000 leases, p99, to etcd: 0.447

a Job's snapshot, to Vault's own command: 0.98
