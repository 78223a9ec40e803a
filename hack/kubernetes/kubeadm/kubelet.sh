#!/bin/sh
# Stands in for systemd's unit: it starts the kubelet again whenever it ends, with the files that kubeadm writes.
# The lock is held while a kubelet runs, so that systemctl can wait for its end.
while :; do
  flock --close /run/kubelet.lock sh -c '
    echo $$ > /run/kubelet.pid
    [ ! -e /run/kubelet.stopped ] && [ -e /var/lib/kubelet/config.yaml ] || exit 0
    . /var/lib/kubelet/kubeadm-flags.env
    exec kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf \
      --config=/var/lib/kubelet/config.yaml --config-dir=/etc/kubelet.conf.d $KUBELET_KUBEADM_ARGS'
  rm -f /run/kubelet.pid
  sleep 1
done
