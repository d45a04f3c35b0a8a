import type { StorageSpecification } from '../../scenario/document.ts';
import { lacksStorage } from '../../world/node.ts';
import { usedBytesOn } from '../../world/storage-use.ts';
import { serverError } from '../common/api-error.ts';
import { digestOf } from '../common/digest.ts';
import { FLAG, NODE, TEXT } from '../common/parameters.ts';
import { type Call, get, type Route } from '../common/route.ts';

function isVisible(call: Call, storage: StorageSpecification): boolean {
  return call.hasPrivilege(`/storage/${storage.name}`, 'Datastore.Audit', 'Datastore.AllocateSpace');
}

/** GET /storage: the cluster's storage configuration (docs/development/proxmox-api.md §4.13). */
function configuration(call: Call) {
  const type = call.parameters.text('type');
  const storages = call.cluster.scenario.storages.filter(
    (storage) =>
      !storage.deleted && isVisible(call, storage) && (type === undefined || storage.type === type),
  );
  return call.shuffle(
    storages.map((storage) => ({
      storage: storage.name,
      type: storage.type,
      content: storage.content,
      shared: storage.shared ? 1 : undefined,
      disable: storage.disabled ? 1 : undefined,
      nodes: storage.nodes?.join(','),
      server: storage.server,
      portal: storage.portal,
      portals: storage.portals,
      base: storage.base,
      ...(storage.type === 'zfspool'
        ? { pool: storage.name, mountpoint: storage.path }
        : { path: storage.path }),
      digest: digestOf('storage.cfg'),
    })),
  );
}

/** GET /nodes/{node}/storage: the storages of a node, and how full they are. */
function nodeStorages(call: Call) {
  const { parameters } = call;
  const content = parameters.text('content')?.split(',');
  const target = parameters.text('target');
  const name = parameters.text('storage');
  const onTarget = target === undefined ? undefined : call.cluster.storagesOn(target);
  const storages = call.cluster
    .storagesOn(call.node.name)
    .filter(
      (storage) =>
        isVisible(call, storage) &&
        (name === undefined || storage.name === name) &&
        !(storage.disabled && parameters.flag('enabled')) &&
        (onTarget === undefined || onTarget.includes(storage)) &&
        (content === undefined || storage.content.split(',').some((each) => content.includes(each))),
    );
  return call.shuffle(
    storages.map((storage) => {
      const total = storage.sizeBytes;
      const used = Math.min(total, usedBytesOn(call.cluster, storage, call.node.name));
      return {
        storage: storage.name,
        type: storage.type,
        content: storage.content,
        enabled: storage.disabled ? 0 : 1,
        active: storage.disabled || storage.unreachable || lacksStorage(call.node, storage.name) ? 0 : 1,
        shared: storage.shared ? 1 : 0,
        total,
        used,
        avail: total - used,
        used_fraction: used / total,
      };
    }),
  );
}

/**
 * GET /nodes/{node}/storage/{storage}/content. Only snippet files are simulated. The caller needs
 * Datastore.Allocate to see them.
 */
function snippets(call: Call) {
  const name = call.parameters.text('storage');
  const storage = call.cluster.storagesOn(call.node.name).find((each) => each.name === name);
  if (!storage) throw serverError(`storage '${name}' is not available on node '${call.node.name}'`);
  if (!call.hasPrivilege(`/storage/${name}`, 'Datastore.Allocate')) return [];
  return (storage.snippets ?? [])
    .filter(({ nodes }) => nodes?.includes(call.node.name) ?? true)
    .map((file) => ({
      volid: `${name}:snippets/${file.name}`,
      content: 'snippets',
      format: 'snippet',
      size: 400,
    }));
}

const STORAGE_TYPES =
  'btrfs,cephfs,cifs,dir,esxi,iscsi,iscsidirect,lvm,lvmthin,nfs,nvmeof,pbs,rbd,zfs,zfspool'.split(',');

export const storageRoutes: readonly Route[] = [
  get('/nodes/{node}/storage/{storage}/content', snippets, {
    parameters: { content: { type: 'string', values: ['snippets'], optional: true } },
    permission: { path: '/storage/{storage}', anyOf: ['Datastore.Audit', 'Datastore.AllocateSpace'] },
  }),
  get('/storage', configuration, {
    parameters: { type: { type: 'string', values: STORAGE_TYPES, optional: true } },
  }),
  get('/nodes/{node}/storage', nodeStorages, {
    parameters: {
      content: TEXT,
      enabled: FLAG,
      format: FLAG,
      storage: TEXT,
      target: { ...NODE, optional: true },
    },
  }),
];
