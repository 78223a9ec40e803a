module raftsman.dev/compat/raft-snapshot

go 1.27.0

require (
	github.com/hashicorp/go-hclog v0.9.2
	github.com/hashicorp/go-msgpack v0.5.5
	github.com/hashicorp/raft v1.0.1
	github.com/hashicorp/raft-snapshot v1.0.4
)

require (
	github.com/armon/go-metrics v0.0.0-20190430140413-ec5e00d3c878 // indirect
	github.com/hashicorp/go-immutable-radix v1.0.0 // indirect
	github.com/hashicorp/golang-lru v0.5.0 // indirect
)
