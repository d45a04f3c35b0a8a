# The options of `cslb balance` for cslb.timer on this node. `cslb balance --help` lists them all.
#
# To get started:
#   cp -n /usr/share/cslb/policy.yaml /etc/pve/cslb-policy.yaml   # once per cluster
#   cslb balance --config-file /etc/cslb/cslb.yaml --dry-run      # show the plan
#   systemctl enable --now cslb.timer                             # on every node

# Use pvesh on this node, which needs no token.
proxmox_backend: local

# Share the lock, the cooldowns and the migrations in flight with the other nodes.
shared_state: /etc/pve

# Put the mode, exclusions and rules in this policy, which all nodes read. A setting in the present file
# would be ignored whenever another node balances.
policy: /etc/pve/cslb-policy.yaml
