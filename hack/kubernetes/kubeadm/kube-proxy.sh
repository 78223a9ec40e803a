#!/busybox sh
# It ignores the cluster's configuration: with kubeadm's defaults, kube-proxy would change the host's connection tracking.
# Debian's nft cannot list the rules that an earlier kube-proxy has left, and then every sync fails.
nft flush ruleset
exec /kube-proxy "$@" --config=/kube-proxy.yaml
