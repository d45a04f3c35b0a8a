/** Compares versions of Proxmox VE, machine versions such as `10.1` and `9.2+pve1`, or kernel releases. */
export const compareVersions = new Intl.Collator('en', { numeric: true }).compare;
