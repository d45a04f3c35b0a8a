import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { CONTROL_PLANE } from '../../tools/control-plane.mjs';
import { findTools } from '../../tools/tools.mjs';
import type { Lab } from '../lab.ts';
import { LAB, NAMESPACE } from '../values.ts';

type Invited = Pick<Lab, 'adminKubeconfig'>;

/**
 * Returns lines to paste into a shell. They add `kubectl cslb` to the PATH, and also the demo's kubectl if
 * the user has none.
 */
export function shellInstructions({ adminKubeconfig }: Invited, command: string, env = process.env): string {
  const { PATH: path = '' } = env;
  const hasKubectl = path.split(delimiter).some((folder) => existsSync(join(folder, 'kubectl')));
  const folders = [dirname(adminKubeconfig), ...(hasKubectl ? [] : [findTools(CONTROL_PLANE, env)])];
  return [
    `export PATH=${folders.join(':')}:$PATH`,
    `export KUBECONFIG=${adminKubeconfig}`,
    `kubectl ${command} --namespace ${NAMESPACE}`,
  ]
    .map((line) => `  ${line}\n`)
    .join('');
}

/** Returns the commands to try and the caveats to know while the demo keeps running. */
export function keepRunningInstructions(lab: Invited, speed: number): string {
  return `To see what the policy does, from another terminal:
${shellInstructions(lab, 'cslb status')}To change the policy:
${shellInstructions(lab, `edit bpol ${LAB}`)}The time of the cluster runs ${speed} times faster than yours, so times in the history may lie in the future.
The operator serves only the namespace ${NAMESPACE}, and may read only the Secret ${LAB}-pve there.
`;
}
