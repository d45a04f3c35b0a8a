// @extended: It plans against the simulator.
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { nodes, vm } from '../../support/maintenance/ordinary-clusters.ts';

describe("cslb plan of a rolling reboot while a node is in HA's maintenance mode", () => {
  const labs = liveLabs();

  for (const [metadata, command] of [
    ['{name: kernel, namespace: team}', 'kubectl cslb drain pve3 --cluster lab -n team'],
    ['{name: kernel}', 'kubectl cslb drain pve3 --cluster lab'],
  ])
    it(`suggests \`${command}\` for a manifest with the metadata ${metadata}`, async () => {
      const lab = await labs.start({
        nodes: nodes(3, 16, '64Gi'),
        guests: [vm(300, 'pve3', 4, { disks: [] })],
      });
      lab.simulator.control.setMaintenance('pve3', true);
      await lab.advance(300_000);
      const manifest = labs.save(
        'reboot.yaml',
        `{apiVersion: pve-cslb.io/v1alpha1, kind: NodeMaintenance, metadata: ${metadata}, spec: {clusterRef: {name: lab}, nodes: ["*"], action: Reboot}}`,
      );
      const { stdout, stderr } = await runCslb(['plan', '--policy', manifest], { env: lab.env });
      expect(stdout.replaceAll(/\s+/g, ' '), stderr).to.include(`\`${command}\``);
    });
});
