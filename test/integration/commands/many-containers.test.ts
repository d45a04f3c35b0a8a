// @search
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { container, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { nodeEnvironment, withNodeShells } from '../../support/proxmox-node/simulated-nodes.ts';

const BALANCE = ['balance', '--policy', 'packaging/debian/policy.yaml', '-o', 'json'];

describe('a plan beside 300 idle containers, whose limits exceed their nodes', function () {
  this.timeout(300_000);
  const labs = liveLabs();

  /** Starts three nodes of 64 GiB, each with 100 containers and so many VMs of 8 GiB. */
  function startLab(vmCounts: readonly number[], version: '8.4' | '9.2') {
    const guests = vmCounts.flatMap((length, index) => {
      const [node, base] = [`pve${index + 1}`, 1_000 * (index + 1)];
      const demand = { cpu: 0.005, memory: '100Mi' };
      return [
        ...Array.from({ length }, (_, at) => vm(base + at, node, 8)),
        ...Array.from({ length: 100 }, (_, at) => container(base + 100 + at, node, 1, { demand })),
      ];
    });
    const { judge: _, ...scenario } = ordinaryCluster(guests, {
      ...withNodeShells(),
      cluster: { name: 'lab', version },
    });
    return labs.start(scenario);
  }

  for (const [situation, vmCounts, version, histories] of [
    ['a balanced cluster', [2, 2, 2], '9.2', 0],
    ['two targets', [6, 1, 1], '9.2', 200],
    ['two targets on version 8', [6, 1, 1], '8.4', 400],
  ] as const) {
    it(`makes ${histories} requests for histories for ${situation}, and is the same over HTTPS and pvesh`, async () => {
      const lab = await startLab(vmCounts, version);
      const balance = async (env: typeof lab.env, ...args: readonly string[]) =>
        JSON.parse((await runCslb([...BALANCE, ...args], { env, clock: lab.clock() })).stdout);
      const overHttps = await balance(lab.env);
      const requests = lab.simulator.requests().filter(({ path }) => /lxc.*rrddata$/.test(path));
      expect(requests).to.have.length(histories);
      expect(overHttps.plan !== null).to.equal(histories > 0);

      const node = await nodeEnvironment(lab.simulator, labs.folder, 'pve1');
      const loads = labs.save('loads', '');
      writeFileSync(join(labs.folder, 'bin/nice'), `#!/bin/sh\nprintf x >>'${loads}'\nexec "$@"\n`);
      const env = { ...node.env, XDG_STATE_HOME: labs.folder };
      const overPvesh = await balance(env, '--proxmox-backend', 'local').finally(node.stop);

      expect(overPvesh.plan?.migrations).to.deep.equal(overHttps.plan?.migrations);
      // Each load of Proxmox's API takes about a second.
      expect(readFileSync(loads, 'utf8').length).to.be.below(45);
    });
  }
});
