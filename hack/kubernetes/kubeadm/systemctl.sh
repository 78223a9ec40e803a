#!/bin/sh
# The part of systemctl that kubeadm and its users need for the kubelet. kubelet.sh is the other half.
stop() {
  : > /run/kubelet.stopped
  kill "$(cat /run/kubelet.pid)"
  flock /run/kubelet.lock true
} 2>/dev/null

case "$1 ${2%.service}" in
  'daemon-reload ' | 'enable kubelet') ;;
  'is-enabled kubelet') echo enabled ;;
  'is-active kubelet' | 'status kubelet') if [ -e /run/kubelet.stopped ]; then echo inactive; exit 3; else echo active; fi ;;
  'start kubelet') rm -f /run/kubelet.stopped ;;
  'stop kubelet') stop ;;
  'restart kubelet') stop; rm /run/kubelet.stopped ;;
  is-active*) echo inactive; exit 3 ;;
  *) echo "Unit $2 could not be found." >&2; exit 4 ;;
esac
