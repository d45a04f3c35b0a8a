import { X509Certificate } from 'node:crypto';
import { fingerprintOf } from '../../access/certificates.ts';
import { machineVersions } from '../../scenario/profile.ts';
import { nodeLoad, swapOf, updateLoadAverage } from '../../world/load.ts';
import { cpuFlagsOf, type Node, ROOT_DISK_BYTES, ROOT_USED_BYTES, uptimeSeconds } from '../../world/node.ts';
import { nodeEntry } from '../common/node-entry.ts';
import { AUDIT_NODE, type Call, get, type Route } from '../common/route.ts';

/** A node has an Intel CPU unless its model or its virtualisation flag is one of AMD's. */
function vendorOf({ cpuModel, cpuFlags }: Node) {
  const isAmd = cpuModel.includes('AMD') || cpuFlags.split(' ').includes('svm');
  return isAmd ? { vendor: 'AuthenticAMD', family: '25' } : { vendor: 'GenuineIntel', family: '6' };
}

function list(call: Call) {
  return call.shuffle(
    [...call.cluster.nodes.values()].map((node) => ({
      ...nodeEntry(call, node),
      ssl_fingerprint: fingerprintOf(call.certificates.ofNode(node.name).certificate),
    })),
  );
}

function status(call: Call) {
  const { cluster, node } = call;
  const { profile } = node;
  updateLoadAverage(cluster, node);
  const load = nodeLoad(cluster, node);
  const available = node.memoryBytes - load.memoryUsedBytes;
  const kernelVersion = `#1 SMP PREEMPT_DYNAMIC PMX ${node.kernel} (2025-10-21T11:55Z)`;
  const uptime = uptimeSeconds(node.bootTime, cluster.now());
  return {
    uptime,
    idle: profile.features.has('idleTime') ? Math.round(uptime * node.cpus * Math.max(0, 1 - load.cpu)) : 0,
    cpu: load.cpu,
    // Report an I/O wait of 0, like a freshly started PVE API worker. Each worker measures I/O wait since the
    // previous request that it served.
    wait: 0,
    loadavg: node.loadAverage.map((value) => value.toFixed(2)),
    kversion: `Linux ${node.kernel} ${kernelVersion}`,
    'current-kernel': {
      sysname: 'Linux',
      release: node.kernel,
      version: kernelVersion,
      machine: node.architecture,
    },
    'boot-info': { mode: 'efi', secureboot: 0 },
    cpuinfo: {
      user_hz: 100,
      model: node.cpuModel,
      mhz: node.mhz === 0 ? 0 : node.mhz.toFixed(3),
      cpus: node.cpus,
      cores: node.cores,
      sockets: node.sockets,
      flags: cpuFlagsOf(node).join(' '),
      hvm: '1',
      ...(profile.features.has('cpuVendor') ? vendorOf(node) : {}),
    },
    memory: {
      total: node.memoryBytes,
      used: load.memoryUsedBytes,
      free: load.memoryFreeBytes,
      available: profile.features.has('availableMemory') ? available : undefined,
    },
    ksm: { shared: load.ksmSharedBytes },
    swap: swapOf(cluster, node),
    pveversion: `pve-manager/${profile.version}/${profile.repositoryId}`,
    rootfs: {
      total: ROOT_DISK_BYTES,
      used: ROOT_USED_BYTES,
      avail: Math.round((ROOT_DISK_BYTES - ROOT_USED_BYTES) * 0.93),
      free: ROOT_DISK_BYTES - ROOT_USED_BYTES,
    },
  };
}

function certificates(call: Call) {
  const identity = call.certificates.current();
  const authority = describe('pve-root-ca.pem', identity.authority.certificate);
  // For the node name `localhost`, return only the CA. PVE looks for the node's certificates in
  // /etc/pve/nodes/localhost, which does not exist.
  if (call.isLocalhost) return [authority];
  const custom = identity.custom?.[call.node.name]?.certificate;
  return [
    authority,
    describe('pve-ssl.pem', call.certificates.ofNode(call.node.name).certificate),
    ...(custom === undefined ? [] : [describe('pveproxy-ssl.pem', custom)]),
  ];
}

/** The details of each certificate, by its PEM. Every probe asks for them, and parsing is slow. */
const knownDetails = new Map<string, ReturnType<typeof detailsOf>>();

function describe(filename: string, pem: string) {
  const details = knownDetails.get(pem) ?? detailsOf(pem);
  knownDetails.set(pem, details);
  return { filename, ...details };
}

function detailsOf(pem: string) {
  const certificate = new X509Certificate(pem);
  const names = certificate.subjectAltName?.split(', ').map((name) => name.replace(/^(DNS|IP Address):/, ''));
  return {
    fingerprint: fingerprintOf(pem),
    issuer: oneLine(certificate.issuer),
    subject: oneLine(certificate.subject),
    notbefore: Math.floor(Date.parse(certificate.validFrom) / 1000),
    notafter: Math.floor(Date.parse(certificate.validTo) / 1000),
    pem,
    'public-key-bits': 256,
    'public-key-type': 'id-ecPublicKey',
    san: names,
  };
}

/** Formats a distinguished name as `/CN=x/O=y`. */
function oneLine(name: string): string {
  return `/${name.split('\n').join('/')}`;
}

/** GET /nodes/{node}/capabilities/qemu/machines: the machine types and versions that the node supports. */
function machines(call: Call) {
  return machineVersions(call.node.profile).flatMap((version) =>
    ['i440fx', 'q35'].map((type) => ({ id: `pc-${type}-${version}`, type, version })),
  );
}

function version({ profile: { version: full, release, repositoryId } }: Call) {
  return { version: full, release, repoid: repositoryId };
}

function nodeVersion(call: Call) {
  const { features, version: full, repositoryId } = call.profile;
  return {
    ...version(call),
    'ui-version': features.has('uiVersion') ? `${full}/${repositoryId}-5.2.0` : undefined,
  };
}

export const nodeRoutes: readonly Route[] = [
  get('/version', version),
  get('/nodes/{node}/version', nodeVersion),
  get('/nodes', list),
  get('/nodes/{node}/status', status, { permission: AUDIT_NODE }),
  get('/nodes/{node}/certificates/info', certificates),
  get('/nodes/{node}/capabilities/qemu/migration', () => ({ 'has-dbus-vmstate': true }), {
    feature: 'conntrackState',
    permission: AUDIT_NODE,
  }),
  get('/nodes/{node}/capabilities/qemu/machines', machines),
];
