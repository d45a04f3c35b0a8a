import { runCommandLine } from '../../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../../src/commands/kubectl/kubectl-commands.ts';
import type { ChartLab } from '../chart/chart-lab.ts';
import { recordedIo } from './command-io.ts';
import { ADMIN_PASSWORD, type InitCluster } from './init-cluster.ts';

/** Runs `kubectl cslb init` in the test's process, without questions. */
export async function kubectlInit(
  lab: ChartLab,
  { host, fingerprint }: InitCluster,
  namespace: string,
  ...flags: string[]
) {
  const io = recordedIo({
    env: {
      KUBECONFIG: lab.controlPlane.adminKubeconfig,
      HOME: lab.directory,
      CSLB_PROXMOX_PASS: ADMIN_PASSWORD,
    },
  });
  const args = ['init', host, '--fingerprint', fingerprint, '--yes', '--namespace', namespace, ...flags];
  return { code: await runCommandLine(args, io, KUBECTL_COMMANDS, KUBECTL_CSLB), ...io.written };
}
