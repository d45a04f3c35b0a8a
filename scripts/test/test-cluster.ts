// Runs the tests in test/cluster: the chart and the image on a Kubernetes with real kubelets. It needs root.
//
//   node scripts/test/test-cluster.ts [MOCHA OPTION ...]
//
// The tests run in network, mount and PID namespaces of their own, so every process ends with them. After a
// failure, the logs of the nodes and their pods are kept.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { createCgroup, removeCgroup } from '../../test/support/cluster/cgroups.ts';
import { saveImages } from '../../test/support/cluster/images.ts';
import { missingForCluster, NAMESPACES } from '../../test/support/cluster/requirements.ts';
import { waitFor } from '../../test/support/processes/wait-for.ts';

// Each test continues where the one before it has ended.
const MOCHA = ['mocha', '--no-config', '--forbid-only', '--bail', '--exit', '--timeout=900s'];

async function runTests(directory: string): Promise<boolean> {
  const cgroup = basename(directory);
  try {
    createCgroup(cgroup);
    const tests = [...MOCHA, ...process.argv.slice(2), 'test/cluster/*.test.ts'];
    const env = { ...process.env, CLUSTER_TEST_DIRECTORY: directory, TMPDIR: directory };
    const child = spawn('unshare', [...NAMESPACES, 'catatonit', '--', ...tests], {
      env,
      stdio: ['ignore', 'inherit', 'inherit'],
    });
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => child.kill('SIGKILL'));
    const [exitCode] = await once(child, 'exit');
    return exitCode === 0;
  } finally {
    const remove = () => {
      removeCgroup(cgroup);
      return true;
    };
    await waitFor('the cgroups of the nodes are removed', remove, Boolean);
  }
}

const missing = missingForCluster();
if (missing.length > 0) {
  console.error(missing.join('\n'));
  process.exit(1);
}
const directory = mkdtempSync(join(tmpdir(), 'pve-cslb-cluster-'));
let hasPassed = false;
try {
  console.log('Building the image.');
  await saveImages(directory);
  hasPassed = await runTests(directory);
} finally {
  const unneeded = hasPassed ? [directory] : globSync(join(directory, '{*.tar,buildah,*/lib}'));
  for (const path of unneeded) rmSync(path, { recursive: true, force: true });
  if (!hasPassed) console.error(`The logs are in ${directory}.`);
  process.exitCode = hasPassed ? 0 : 1;
}
