import { usageError } from '../lib/errors.ts';
import type { Command } from './command.ts';
import {
  describeClusterOptions,
  inspectionOptions,
  withInspectedCluster,
} from './connection/cluster-source.ts';
import { CONNECTION_OPTIONS } from './connection/connection-options.ts';
import { type OptionValues, outputFormat, parseOptions, patternFormat } from './option-table.ts';
import { DISK_SIZE, MEMORY_SIZE, parseSize } from './option-values.ts';
import { migrationsReport } from './place/capacity-migrations.ts';
import { explainChoice, type PlaceRequest } from './place/explained-choice.ts';
import { formatChoices, receivingNodes } from './place/place-table.ts';
import { styleFor } from './terminal/style.ts';
import { noteLines, printable } from './terminal/table.ts';

const CPUS = patternFormat('a number above 0', /^(?=.*[1-9])\d{1,4}(\.\d+)?$/);
const VMID = patternFormat('the VMID of a guest', /^[1-9]\d{2,8}$/);
const COUNT = patternFormat('a number from 1 to 100', /^([1-9]\d?|100)$/);

const OPTIONS = {
  memory: {
    value: 'SIZE',
    form: MEMORY_SIZE,
    help: 'the memory that the guest is configured with, such as 16Gi; G, GB and GiB mean the same',
  },
  cpus: { value: 'NUMBER', form: CPUS, help: 'its CPUs' },
  count: {
    value: 'NUMBER',
    form: COUNT,
    help: 'the number of such guests to place',
  },
  'make-room': {
    help: 'if the guest fits nowhere, print migration commands that free enough capacity',
  },
  storage: { value: 'STORAGE', help: 'the storage for its disk' },
  disk: {
    value: 'SIZE',
    form: DISK_SIZE,
    help: 'the size of that disk, which is checked on local storage',
  },
  tags: { value: 'TAGS', help: 'its tags, separated by commas: rules of the policy may apply to them' },
  name: { value: 'NAME', help: 'its name, for placement rules' },
  pool: { value: 'POOL', help: 'its resource pool, for placement rules' },
  like: {
    value: 'VMID',
    form: VMID,
    help: 'take whatever is not given from this guest, with its storages, HA rules, networks and machine version',
  },
  clone: {
    value: 'VMID',
    form: VMID,
    help: 'the same for a clone of this guest or template, but only on nodes where Proxmox VE can create it; with --storage a full clone',
  },
  ...inspectionOptions('rules, exclusions and drained nodes'),
  output: { value: 'FORM', choices: ['table', 'json'], short: 'o', help: 'table (the default) or json' },
} as const;

export const place: Command = {
  help: {
    usage: [
      'cslb place --memory SIZE --cpus NUMBER [OPTIONS]',
      'cslb place --like VMID [OPTIONS]',
      'cslb place --clone VMID [OPTIONS]',
    ],
    body: [
      'Finds the best node for a new guest, or for each of several, and explains why not the others; ' +
        'nothing is created. It warns if the strategy Optimize might move the guest later.',
      ...describeClusterOptions(OPTIONS),
      'Exit code: 0 done, 2 invalid input, 3 when the best node would exceed the threshold relieveAbove with the ' +
        'guest or has capacity only after migrations, or when the guest uses up the capacity for ' +
        'placement.failures, 1 when no node can take it, or anything else.',
    ],
    examples: [
      "cslb place --proxmox-node pve1.example --token-id 'cslb@pve!operator' --ca-file pve-root-ca.pem --memory 16Gi --cpus 4",
      'cslb place --snapshot lab.json --like 104 --output json',
      'cslb place --snapshot lab.json --like 104 --count 5',
    ],
  },
  options: { ...OPTIONS, ...CONNECTION_OPTIONS },
  async run(args, io) {
    const { values } = parseOptions(args, { ...OPTIONS, ...CONNECTION_OPTIONS });
    const output = outputFormat(values.output, ['table', 'json']);
    const wanted = readGuestRequest(values);
    const { choices, room, notes, breaksFailover } = await withInspectedCluster(
      'place',
      values,
      io,
      (cluster) => explainChoice(cluster, wanted),
    );
    if (output === 'table') {
      const count = values.count === undefined ? undefined : wanted.count;
      io.stdout.write(formatChoices(choices, count, room, noteLines(notes), styleFor(io)));
    } else {
      for (const note of notes) io.stderr.write(`${printable(note)}\n`);
      const nodes = receivingNodes(choices).map(({ name, guests }) => ({ name, guests }));
      const report = {
        node: choices[0]?.best?.name ?? null,
        ...(values.count !== undefined && { nodes }),
        ...(values['make-room'] && { room: room === undefined ? null : migrationsReport(room) }),
      };
      io.stdout.write(`${JSON.stringify(report)}\n`);
    }
    if (room !== undefined) return 3;
    if (choices.some(({ best }) => best === undefined)) return 1;
    return !breaksFailover && choices.every(({ overfilled }) => overfilled.length === 0) ? 0 : 3;
  },
};

function readGuestRequest(values: OptionValues<typeof OPTIONS>): PlaceRequest {
  const { memory, cpus, storage, disk, tags, pool, clone } = values;
  if (values.like !== undefined && clone !== undefined) {
    throw usageError('--like and --clone exclude each other: give only one of them.');
  }
  const like = values.like ?? clone;
  if (like === undefined && (memory === undefined || cpus === undefined)) {
    throw usageError('place needs --memory and --cpus, or --like VMID, or --clone VMID; see --help.');
  }
  if (disk !== undefined && storage === undefined) {
    throw usageError('--disk needs --storage: specify the storage for the disk.');
  }
  if (values['make-room'] && values.count !== undefined) {
    throw usageError('--make-room makes room for one guest: leave out --count.');
  }
  return {
    memoryBytes: parseSize(memory ?? ''),
    cpuCount: cpus === undefined ? undefined : Number(cpus),
    disk: storage === undefined ? undefined : { storage, bytes: parseSize(disk ?? '') },
    tags: tags?.split(/[\s,;]+/).filter((tag) => tag !== ''),
    pool,
    name: values.name,
    like: like === undefined ? undefined : Number(like),
    isClone: clone !== undefined,
    count: Number(values.count ?? 1),
    makeRoom: values['make-room'] === true,
  };
}
