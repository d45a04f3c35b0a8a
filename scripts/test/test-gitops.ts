// Runs the tests in test/gitops: examples/argocd under a real Argo CD.
//
//   node scripts/test/test-gitops.ts [MOCHA OPTION ...]
//
// Argo CD's controller serves its metrics on all interfaces, so the tests get a network namespace that has
// only loopback.
import { spawnSync } from 'node:child_process';
import { findProgram } from '../../test/support/cluster/requirements.ts';

const NAMESPACES = ['--user', '--map-root-user', '--net'];
// Each test continues where the one before it has ended.
const MOCHA = ['mocha', '--no-config', '--forbid-only', '--bail', '--exit', '--timeout=900s'];

const absent = ['argocd', 'redis-server', 'git', 'ip', 'unshare'].filter((name) => !findProgram(name));
if (absent.length > 0) {
  console.error(`The PATH lacks ${absent.join(', ')}. Install git, iproute2 and util-linux, and then run:
  micromamba create --prefix ~/argocd --channel conda-forge argocd-cli=3.4 redis-server
  PATH=$PATH:~/argocd/bin npm run test:gitops`);
  process.exit(1);
}
if (spawnSync('unshare', [...NAMESPACES, 'true']).status !== 0) {
  console.error('This machine does not allow new user and network namespaces: use a Linux VM.');
  process.exit(1);
}
const tests = [...MOCHA, ...process.argv.slice(2), 'test/gitops/*.test.ts'];
const shell = ['sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
process.exitCode =
  spawnSync('unshare', [...NAMESPACES, ...shell, ...tests], { stdio: 'inherit' }).status ?? 1;
