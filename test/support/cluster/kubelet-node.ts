import { execFileSync } from 'node:child_process';
import { mkdirSync, readlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SERVICE_ADDRESS } from '../control-plane/control-plane-arguments.ts';
import type { Reaper } from '../processes/reaper.ts';
import { type ServerProcess, startServerProcess } from '../processes/server-process.ts';
import { waitFor } from '../processes/wait-for.ts';
import { createCgroup } from './cgroups.ts';
import { PAUSE_IMAGE } from './images.ts';
import { CNI_PATH, NAMESPACES } from './requirements.ts';

/** A machine with containerd and a kubelet. Its disk survives a power cut, and its pods do not. */
export interface KubeletNode {
  readonly name: string;
  powerOn(): Promise<void>;
  powerOff(): Promise<void>;
}

interface NodeOptions {
  /** The node's number, starting at 1, which determines its name and addresses. */
  readonly number: number;
  readonly systemUuid: string;
  readonly kubeconfig: string;
  /** The directory of the test run, with the image archives. The run's cgroup has the same name. */
  readonly root: string;
  readonly reaper: Reaper;
}

const BRIDGE = 'cluster';
const BOOT = fileURLToPath(new URL('boot-node.sh', import.meta.url));
const ENTER_CGROUPS = 'for each in $CGROUPS; do echo $$ > "$each/cgroup.procs"; done; exec "$@"';

function ip(command: string): void {
  execFileSync('ip', command.split(' '));
}

/** Creates the network of the control plane and the nodes. It has no route to anywhere else. */
export function createNetwork(): void {
  ip('link set lo up');
  // Fix the bridge's MAC address, which would otherwise change when a node goes down.
  ip(`link add ${BRIDGE} address 02:00:00:00:00:01 type bridge`);
  ip(`address add ${SERVICE_ADDRESS}/16 dev ${BRIDGE}`);
  ip(`link set ${BRIDGE} up`);
}

export function createKubeletNode({
  number,
  systemUuid,
  kubeconfig,
  root,
  reaper,
}: NodeOptions): KubeletNode {
  const name = `worker-${number}`;
  const directory = join(root, name);
  const address = `10.0.1.${number}`;
  const podSubnet = `10.1.${number}.0/24`;
  for (const each of ['lib', 'log', 'cni']) mkdirSync(join(directory, each), { recursive: true });
  const files = { uuid: systemUuid, ...configurationFiles(directory, podSubnet) };
  for (const [file, text] of Object.entries(files)) writeFileSync(join(directory, file), text);
  ip(`route add ${podSubnet} via ${address}`);
  const environment = { PATH: process.env.PATH, CGROUPS: createCgroup(join(basename(root), name)).join(' ') };
  let running: ServerProcess | undefined;

  return {
    name,
    async powerOn() {
      const boot = ['unshare', ...NAMESPACES, '--cgroup', 'sh', BOOT, name, address, kubeconfig];
      const args = ['-ec', ENTER_CGROUPS, name, ...boot];
      running = startServerProcess({ name: 'kubelet', binary: 'sh', args, directory, reaper, environment });
      const { pid } = running;
      const networkOf = (id: number) => readlinkSync(`/proc/${id}/ns/net`);
      await waitFor(
        `${name} has a network namespace`,
        () => networkOf(pid) !== networkOf(process.pid),
        Boolean,
      );
      ip(`link add ${name} type veth peer name eth0 netns ${pid}`);
      ip(`link set ${name} master ${BRIDGE} up`);
    },
    async powerOff() {
      const node = running;
      running = undefined;
      if (!node?.isRunning()) return;
      ip(`link delete ${name}`);
      await node.kill();
    },
  };
}

function configurationFiles(directory: string, subnet: string): Readonly<Record<string, string>> {
  const ipam = { type: 'host-local', subnet, routes: [{ dst: '10.0.0.0/16' }] };
  return {
    'cni/pods.conflist': JSON.stringify({
      cniVersion: '1.0.0',
      name: 'pods',
      plugins: [{ type: 'ptp', ipam }],
    }),
    'containerd.toml': [
      'version = 2',
      // These would write to /opt and load a kernel module.
      'disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]',
      '[plugins."io.containerd.grpc.v1.cri"]',
      `sandbox_image = "${PAUSE_IMAGE}"`,
      'restrict_oom_score_adj = true',
      'disable_apparmor = true',
      `cni = {bin_dir = "${CNI_PATH}", conf_dir = "${directory}/cni"}`,
    ].join('\n'),
    'kubelet.json': JSON.stringify({
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      featureGates: { KubeletInUserNamespace: true },
      enableServer: false,
      cgroupDriver: 'cgroupfs',
      oomScoreAdj: 0,
      failSwapOn: false,
      makeIPTablesUtilChains: false,
      resolvConf: '',
      volumePluginDir: '/run/volume-plugins',
      // The kubelet sees the host's disk and memory usage, which must not trigger evictions.
      localStorageCapacityIsolation: false,
      imageGCHighThresholdPercent: 100,
      evictionHard: { 'memory.available': '1Mi' },
    }),
  };
}
