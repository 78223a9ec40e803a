apiVersion: v2
name: raftsman-cluster
description: An etcd-compatible cluster with continuous backup. It needs the Raftsman operator
type: application
version: 0.12.0
kubeVersion: ">=1.30.0-0"
keywords: [raft, etcd, backup]
annotations:
  artifacthub.io/category: database
  artifacthub.io/license: Apache-2.0
