#!/busybox sh
# conda-forge's CoreDNS is older than the option `disable` in kubeadm's Corefile.
/busybox grep -v '^ *disable ' /etc/coredns/Corefile > /dev/shm/Corefile
exec /coredns -conf /dev/shm/Corefile
