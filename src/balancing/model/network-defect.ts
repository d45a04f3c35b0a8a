/** What a bridge or VNet lacks for a guest's network card, although the node has a network of the right name. */
export type BridgeDefect =
  /** The bridge is down, has not been applied yet, or is some other kind of interface. */
  | { readonly kind: 'Inactive' }
  | { readonly kind: 'NotVlanAware' }
  /** `vlans` has the IDs and ranges that the bridge's ports do not carry, such as `30` or `100-199`. */
  | { readonly kind: 'Vlans'; readonly vlans: string; readonly isSeveral: boolean }
  | { readonly kind: 'Mtu'; readonly mtu: number }
  /** The node lists the VNet, but Proxmox reports it there with this state. */
  | { readonly kind: 'Vnet'; readonly state: 'pending' | 'error' };

export type NetworkDefect = BridgeDefect & {
  /**
   * - `FailsStart`: Proxmox does not start the guest on the node;
   * - `CutsOff`: the guest runs there, and its frames are dropped without an error;
   * - `FailsLiveMigration`: the guest can start there, but a running VM cannot arrive.
   */
  readonly effect: 'FailsStart' | 'CutsOff' | 'FailsLiveMigration';
  /** Set if an edit of the node's network configuration would cure the defect, but nobody has applied it. */
  readonly isUnapplied?: true;
};

/** A network that does not work on a node. Without `defect`, the node has no such bridge or VNet. */
export interface NetworkLack {
  readonly network: string;
  readonly defect?: NetworkDefect;
}

/** Names what the node lacks, such as `VLAN 30 on vmbr0`. */
export function describeLack(lack: NetworkLack): string {
  return describeNeed(lack) + (lack.defect?.isUnapplied ? ' (its network changes are not applied)' : '');
}

function describeNeed({ network, defect }: NetworkLack): string {
  switch (defect?.kind) {
    case undefined:
      return network;
    case 'Inactive':
      return `an active bridge ${network}`;
    case 'NotVlanAware':
      return `VLAN awareness on ${network}`;
    case 'Vlans':
      return `${describeVlans(defect)} on ${network}`;
    case 'Mtu':
      return `an MTU of ${defect.mtu} on ${network}`;
    case 'Vnet':
      return `a working VNet ${network} (its SDN status is ${defect.state})`;
  }
}

/** Says how to make the network work on the node. */
export function lackRemedy({ network, defect }: NetworkLack, node: string): string {
  if (defect?.isUnapplied) return `apply the network changes of ${node}`;
  switch (defect?.kind) {
    case undefined:
      return `create ${network} on ${node}`;
    case 'Inactive':
      return `apply a network configuration with the bridge ${network} on ${node}`;
    case 'NotVlanAware':
      return `make ${network} on ${node} VLAN-aware`;
    case 'Vlans':
      return `add ${describeVlans(defect)} to ${network} on ${node}`;
    case 'Mtu':
      return `set the MTU of ${network} on ${node} to ${defect.mtu}`;
    case 'Vnet':
      return `apply the SDN configuration, and check that ${network} is available on ${node}`;
  }
}

function describeVlans({ vlans, isSeveral }: BridgeDefect & { readonly kind: 'Vlans' }): string {
  return `${isSeveral ? 'VLANs' : 'VLAN'} ${vlans}`;
}
