apiVersion: v2
name: raftsman
description: Runs Raft clusters on Kubernetes, with backups and restores. Also backs up an etcd that you already have
type: application
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.30.0-0"
keywords: [raft, etcd, operator, backup, snapshot, restore, disaster-recovery]
annotations:
  category: Database
