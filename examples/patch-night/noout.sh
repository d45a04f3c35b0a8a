#!/bin/sh
# Keeps Ceph from rebalancing while one node reboots. The disks of the other nodes stay protected.
# Usage: cslb reboot --before-reboot './noout.sh set' --after-reboot './noout.sh unset'
set -eu

case "${1:-}" in
  set | unset) ;;
  *) echo "Usage: $0 set|unset" >&2 && exit 2 ;;
esac

on_node() { ssh -o BatchMode=yes "root@${CSLB_NODE:?}" "$@"; }

on_node ceph osd "$1-group" noout "${CSLB_NODE:?}" && exit 0

# Ceph rejects the name of a node that has never had an OSD. Such a node needs no flag.
tree=$(on_node ceph osd tree)
if printf '%s\n' "$tree" | grep -Eq " host +$CSLB_NODE( |\$)"; then exit 1; fi
echo "$CSLB_NODE has no OSDs, so it needs no noout."
