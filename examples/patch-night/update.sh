#!/bin/sh
# Installs a node's updates without questions, and keeps the configuration files that you have changed.
# Usage: cslb reboot --before-reboot ./update.sh
set -eu

ssh -o BatchMode=yes -o ServerAliveInterval=30 "root@${CSLB_NODE:?}" '
  set -e
  export DEBIAN_FRONTEND=noninteractive
  apt-get update --error-on=any
  apt-get -y -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold dist-upgrade
'
