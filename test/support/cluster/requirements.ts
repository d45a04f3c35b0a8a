import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { missingForImage } from '../image/requirements.ts';

/** The directory with the CNI plugins ptp, host-local and loopback. */
export const CNI_PATH = process.env.CNI_PATH ?? '/usr/lib/cni';

/** The flags of `unshare` for a command whose processes, mounts and network all end with it. */
export const NAMESPACES = [
  '--net',
  '--mount',
  '--pid',
  '--uts',
  '--ipc',
  '--fork',
  '--kill-child',
  '--mount-proc',
];

const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  "Debian's containerd, runc, catatonit and iproute2": ['containerd', 'ctr', 'runc', 'catatonit', 'ip'],
  "conda-forge's kubernetes-server and kubernetes-node 1.34": [
    'kube-controller-manager',
    'kube-scheduler',
    'kubelet',
  ],
};

export function findProgram(name: string): string | undefined {
  return (process.env.PATH ?? '')
    .split(delimiter)
    .map((directory) => join(directory, name))
    .find(existsSync);
}

/** Returns a message for each missing prerequisite for running kubelets. */
export function missingForCluster(): readonly string[] {
  const forImage = missingForImage();
  if (forImage !== undefined) return [forImage];
  const missing = Object.entries(PROGRAMS).flatMap(([packages, programs]) => {
    const absent = programs.filter((name) => findProgram(name) === undefined);
    return absent.length > 0 ? [`The PATH lacks ${absent.join(', ')}: install ${packages}.`] : [];
  });
  if (!existsSync(join(CNI_PATH, 'ptp')))
    missing.push(
      `${CNI_PATH} has no CNI plugins: install Debian's containernetworking-plugins, or set CNI_PATH.`,
    );
  if (!existsSync('/sys/fs/cgroup/memory/cgroup.procs'))
    missing.push('The nodes need cgroup v1: use a VM that boots with systemd.unified_cgroup_hierarchy=0.');
  if (spawnSync('unshare', [...NAMESPACES, '--cgroup', 'true']).status !== 0)
    missing.push('This machine does not allow new network, PID and cgroup namespaces: use a VM.');
  return missing;
}
