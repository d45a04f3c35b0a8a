# Reboots nodes one at a time, on the first Sunday of each month.
# The token needs the privileges in docs/guides/maintenance.md.
apiVersion: pve-cslb.io/v1alpha1
kind: NodeMaintenance
metadata: {name: kernel}
spec:
  clusterRef: {name: lab}
  nodes: ["*"]
  action: Reboot
  onlyIf: KernelOutdated
  maxUptime: 90d # even without a new kernel
  windows:
    - {schedule: "0 1 * * 0#1", duration: 5h, timeZone: Europe/Berlin}
  timeouts: {drain: 2h, reboot: 20m}
  guestsThatCannotMove: Wait # or Shutdown
  stoppedGuestsWithOnboot: Wait # the boot would start them
  afterwards: Return # or Stay
  suspend: false
