import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import { apiPath } from '../../responses/reader.ts';
import { list, matches, object, text } from '../../responses/schema.ts';
import { optionsOf } from './guest-options.ts';
import { type Finding, type TieContext, tiesByTarget } from './tie-context.ts';

/** GET /nodes/{node}/storage/{storage}/content. Without Datastore.Allocate, it lists no snippets. */
const storageContent = list(object({ volid: text() }));

/** A guest has at most one hookscript and four cloud-init files. */
const MAX_SNIPPETS = 5;

/** Finds the migration targets that may lack a guest's hookscript or custom cloud-init files. */
export async function snippetTies(context: TieContext): Promise<readonly NodeTie[]> {
  const snippets = optionsOf(context.guest.type, context.config, 'Snippet').flatMap(({ key, value }) =>
    value.split(',').map((part) => ({ key, volume: part.replace(/^\w+=/, '') })),
  );
  const ties = snippets
    .filter(({ volume }) => volume !== '')
    .slice(0, MAX_SNIPPETS)
    .map(({ key, volume }) =>
      tiesByTarget('Snippet', context.targets, async (target) =>
        findingOf(key, volume, await hasSnippet(context, volume, target)),
      ),
    );
  return (await Promise.all(ties)).flat();
}

function findingOf(key: string, volume: string, isPresent: boolean | undefined): Finding | undefined {
  if (isPresent) return undefined;
  // Cloud-init file names usually differ per guest. Omit them, so that reports can group the guests.
  const file = key === 'hookscript' ? volume : `file in ${volume.split('/')[0]}`;
  const need = `it cannot start without its ${key} ${file}`;
  if (isPresent === undefined) return { harm: 'Possible', detail: `${need}, which the target may lack` };
  // A missing hookscript causes an immediate outage, because the migration runs it on the target. A missing
  // cloud-init file matters only at the guest's next start, when the cloud-init image is rebuilt.
  return { harm: key === 'hookscript' ? 'Outage' : 'Later', detail: `${need}, which the target lacks` };
}

/** Whether the target has the file. Undefined if that is unknown. */
async function hasSnippet({ guest, storages, get }: TieContext, volume: string, target: string) {
  const storage = storages.find(({ name }) => volume.startsWith(`${name}:`));
  if (storage === undefined) return undefined;
  if (!storage.nodes.includes(target)) return false;
  if (storage.shared) return true;
  const listOn = async (node: string) => {
    const response = await get(apiPath('nodes', node, 'storage', storage.name, 'content'), {
      content: 'snippets',
    });
    return response.kind === 'Data' && matches(storageContent, response.data) ? response.data : undefined;
  };
  const onTarget = await listOn(target);
  if (onTarget === undefined) return undefined;
  if (onTarget.length > 0) return onTarget.some(({ volid }) => volid === volume);
  // The target's list may be empty only because this user cannot see snippets. So report the file as missing
  // only if the guest's current node does list snippets.
  return (await listOn(guest.node))?.length ? false : undefined;
}
