import type { NeededRelease } from '../../balancing/model/guest-examination.ts';
import type { GuestConfig } from '../responses/guest-responses.ts';

/**
 * The container options that older releases do not know, the newest first. Such a release drops the whole line of
 * the configuration, so the container loses its command, its card or its volume (docs/development/proxmox-api.md §6.6).
 * `property` is a part of the value. Without it, the key itself is new.
 */
const NEW_OPTIONS: readonly { readonly release: string; readonly key: RegExp; readonly property?: string }[] =
  [
    { release: '9.2', key: /^(?:rootfs|mp\d+)$/, property: 'idmap' },
    { release: '9.1', key: /^net\d+$/, property: 'host-managed' },
    { release: '9.1', key: /^(?:entrypoint|env)$/ },
    { release: '9.1', key: /^mp\d+$/, property: 'keepattrs' },
  ];

/** Returns the oldest release that understands a container's configuration, unless all releases do. */
export function neededReleaseOf(config: GuestConfig): NeededRelease | undefined {
  const keys = Object.keys(config).sort();
  const [needed] = NEW_OPTIONS.flatMap(({ release, key: pattern, property }) => {
    const found = keys.find(
      (key) => pattern.test(key) && (property === undefined || `,${config[key]}`.includes(`,${property}=`)),
    );
    return found === undefined ? [] : [{ release, option: property ?? found }];
  });
  return needed;
}
