#!/bin/sh
# Keeps Ceph from rebalancing while one node reboots. The disks of the other nodes stay protected.
# Usage: cslb reboot --before-reboot './noout.sh set' --after-reboot './noout.sh unset'
set -eu

case "${1:-}" in
  set | unset) ssh -o BatchMode=yes "root@${CSLB_NODE:?}" ceph osd "$1-group" noout "$CSLB_NODE" ;;
  *) echo "Usage: $0 set|unset" >&2 && exit 2 ;;
esac
