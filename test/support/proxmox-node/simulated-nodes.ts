import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { pveGet } from '../simulator/pve-request.ts';
import { labScenario } from '../simulator/scenarios.ts';
import type { SimulatedNodes } from './node-api.ts';
import { startPvesh } from './pvesh.ts';

/** A root shell on a simulated node. */
export interface NodeEnvironment {
  readonly env: Readonly<Record<string, string>>;
  /** The nodes on which systemd was asked to run something, in order. */
  units(): readonly string[];
  /** Stops `pvesh` and the systemd units on all nodes. */
  stop(): void;
}

const PASSWORD = 'correct horse battery';

/** Returns scenario settings with one listener per node and a root login. */
export function withNodeShells(): Partial<ScenarioDocument> {
  const { users = [] } = labScenario();
  return { listen: 'perNode', users: [...users, { name: 'root@pam', password: PASSWORD }] };
}

/** Fakes of a node's programs. `PVE_NODE` names the node on which one runs. */
const PROGRAMS: Readonly<Record<string, string>> = {
  id: 'echo "$PVE_UID"',
  // The priority stays the same, because concurrent tests would starve the process.
  nice: 'exec "$@"',
  date: 'exec cat "$PVE_FOLDER/clock"',
  // A test writes a node's unapplied network changes into this file.
  diff: `cat "$PVE_FOLDER/changes-$PVE_NODE" && exit 1
exit 2`,
  // The service is a child of systemd, not of the caller.
  'systemd-run': `while [ "\${1#-}" != "$1" ]; do shift; done
setsid "$@" </dev/null >/dev/null 2>&1 &
echo "$! $PVE_NODE" >>"$PVE_FOLDER/units"`,
  // This ssh connects one simulated node to another.
  ssh: `while [ "\${1#-}" != "$1" ]; do shift 2; done
node=$(sed -n "s/^$1 //p" "$PVE_FOLDER/hosts")
[ -n "$node" ] || { echo "ssh: connect to host \${1#*@} port 22: No route to host" >&2; exit 255; }
shift
[ "$1" != -- ] || shift
PVE_NODE=$node exec sh -c "$*"`,
};

/**
 * @param folder The directory for the programs and their files. The caller removes it.
 * @param node The node on which the shell runs.
 */
export async function nodeEnvironment(
  simulator: Simulator,
  folder: string,
  node: string,
): Promise<NodeEnvironment> {
  const bin = join(folder, 'bin');
  mkdirSync(bin, { recursive: true });
  const status: readonly { readonly name: string; readonly ip?: string }[] = await pveGet(
    simulator,
    '/cluster/status',
  );
  const addresses = Object.fromEntries(
    status.flatMap(({ name, ip }) => (ip === undefined ? [] : [[name, ip]])),
  );
  const nodes: SimulatedNodes = {
    urls: simulator.urls,
    addresses,
    ca: simulator.caCertificate,
    password: PASSWORD,
  };
  writeFileSync(join(folder, 'nodes.json'), JSON.stringify(nodes));
  writeFileSync(
    join(folder, 'hosts'),
    Object.entries(addresses)
      .map(([name, ip]) => `root@${ip} ${name}\n`)
      .join(''),
  );
  for (const [name, script] of Object.entries(PROGRAMS)) {
    writeFileSync(join(bin, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(bin, name), 0o755);
  }
  const pvesh = await startPvesh(folder);
  writeFileSync(join(bin, 'pvesh'), `#!/bin/bash\n${pvesh.script}\n`, { mode: 0o755 });
  const units = join(folder, 'units');
  const lines = () => (existsSync(units) ? readFileSync(units, 'utf8').trim().split('\n') : []);
  return {
    env: {
      PATH: `${bin}${delimiter}${process.env.PATH}`,
      PVE_NODE: node,
      PVE_UID: '0',
      PVE_FOLDER: folder,
      TMPDIR: folder,
    },
    units: () => lines().map((line) => line.split(' ')[1] ?? ''),
    stop() {
      pvesh.close();
      for (const line of lines()) {
        const pid = Number.parseInt(line, 10);
        try {
          // A unit that has ended may have left its ID to another process, which lacks this variable.
          const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
          if (variables.includes(`PVE_FOLDER=${folder}`)) process.kill(-pid, 'SIGKILL');
        } catch {
          // The process has already exited.
        }
      }
    },
  };
}
