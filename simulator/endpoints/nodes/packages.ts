import { newestFirst } from '../../world/node.ts';
import { AUDIT_NODE, type Call, get, type Route } from '../common/route.ts';

/**
 * GET /nodes/{node}/apt/versions: a subset of the packages that `pveversion -v` lists
 * (docs/development/proxmox-api.md §14.4).
 */
function versions({ node }: Call) {
  const { profile, kernel, installedKernels, halfInstalledKernel } = node;
  const [major = '9'] = profile.version.split('.');
  const kernels = newestFirst(installedKernels).flatMap((release) => {
    const version = release.replace(/-pve$/, '');
    const series = seriesOf(release);
    // PVE omits a kernel package in any state but `Installed`.
    const isUnpacked = halfInstalledKernel !== undefined && seriesOf(halfInstalledKernel) === series;
    return [
      installed(`proxmox-kernel-${release}-signed`, version, 'Proxmox Kernel Image (signed)', 'kernel'),
      ...(isUnpacked
        ? []
        : [installed(`proxmox-kernel-${series}`, version, 'Latest Proxmox Kernel Image', 'kernel')]),
    ];
  });
  return [
    { ...installed('proxmox-ve', `${major}.0.0`, 'Proxmox Virtual Environment'), RunningKernel: kernel },
    {
      ...installed('pve-manager', profile.version, 'Proxmox Virtual Environment Management Tools'),
      ManagerVersion: `${profile.version}/${profile.repositoryId}`,
    },
    // PVE lists this package twice, because its name also matches the prefix of kernel packages.
    installed('proxmox-kernel-helper', `${major}.0.4`, 'Function for various kernel maintenance tasks.'),
    ...kernels,
    installed('proxmox-kernel-helper', `${major}.0.4`, 'Function for various kernel maintenance tasks.'),
    installed('pve-qemu-kvm', `${profile.qemu}-1`, 'Full virtualization on x86 hardware'),
  ];
}

function seriesOf(release: string): string {
  return release.split('.').slice(0, 2).join('.');
}

/** Builds a package entry. `OldVersion` is the installed version, and `Version` is the available one. */
function installed(name: string, version: string, title: string, section = 'admin') {
  return {
    Package: name,
    Title: title,
    Description: title,
    Section: section,
    Arch: 'amd64',
    Priority: 'optional',
    Origin: 'Proxmox',
    Version: version,
    OldVersion: version,
    CurrentState: 'Installed',
  };
}

export const packageRoutes: readonly Route[] = [
  get('/nodes/{node}/apt/versions', versions, { permission: AUDIT_NODE }),
];
