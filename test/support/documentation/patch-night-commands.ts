export const PATCH_NIGHT = 'docs/guides/patch-night.md';
export const PATCH_NIGHT_RECIPES = 'examples/patch-night/README.md';

/** The commands that test/e2e/patch-night.test.ts runs. A quick test checks that the guide has exactly these. */
export const PATCH_NIGHT_COMMANDS = {
  updateAll: `for node in pve1 pve2 pve3; do ssh root@$node 'apt-get update && apt-get -y dist-upgrade' || break; done`,
  rebootOutdated: 'cslb reboot --only-if KernelOutdated',
  updateDrained: `cslb reboot --before-reboot 'ssh root@$CSLB_NODE "apt-get update && apt-get -y dist-upgrade"'`,
  listLeftGuests: 'kubectl get events -n pve-cslb-system --field-selector reason=GuestsLeftBehind',
  unattended: 'cslb reboot --yes --before-reboot ./update.sh',
  withNoout: `cslb reboot --yes --before-reboot './update.sh && ./noout.sh set' --after-reboot './noout.sh unset'`,
  unsetNoout: 'CSLB_NODE=pve1 ./noout.sh unset',
  playbook: 'ansible-playbook --inventory inventory.ini playbook.yml',
  apply: 'kubectl apply -n pve-cslb-system -f maintenance.yaml',
  checkReady: 'kubectl wait -n pve-cslb-system nmaint patch-night --for condition=Ready --timeout 1m',
  waitForGate: 'kubectl wait -n pve-cslb-system nmaint patch-night --for condition=AtGate --timeout 6h',
  readId: `id=$(kubectl get -n pve-cslb-system nmaint patch-night -o jsonpath='{.status.gate.id}')`,
  readGate: `kubectl get -n pve-cslb-system nmaint patch-night -o jsonpath='{.status.gate.name} {.status.gate.node}'`,
  passGate:
    'kubectl annotate --overwrite --field-manager cslb -n pve-cslb-system nmaint patch-night pve-cslb.io/pass-gate="$id"',
} as const;
