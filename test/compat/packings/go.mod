module raftsman.dev/compat/packings

go 1.27.0
