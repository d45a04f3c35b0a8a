import type { NodeTie } from '../../../balancing/model/guest-examination.ts';
import { apiPath } from '../../responses/reader.ts';
import { list, object, text } from '../../responses/schema.ts';
import { parsedOnce } from '../response-cache.ts';
import { optionsOf } from './guest-options.ts';
import { type Finding, type TieContext, tiesByTarget } from './tie-context.ts';

/** GET /nodes/{node}/storage/{storage}/content. Without Datastore.Allocate, it lists no snippets. */
export const storageContent = list(object({ volid: text() }));
const volumesIn = parsedOnce(storageContent, (files) => new Set(files.map(({ volid }) => volid)));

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
    .map(async ({ key, volume }) => {
      const isOn = await findSnippet(context, volume);
      return tiesByTarget('Snippet', context.targets, (target) => findingOf(key, volume, isOn(target)));
    });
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

/** Returns a function that tells whether a target has the file. Its result is undefined if that is unknown. */
async function findSnippet(
  { guest, targets, storages, cached }: TieContext,
  volume: string,
): Promise<(target: string) => boolean | undefined> {
  const storage = storages.get(/^([^:]*):/.exec(volume)?.[1] ?? '');
  if (storage === undefined) return () => undefined;
  if (storage.shared) return (target) => storage.nodes.has(target);
  const [path, query] = [apiPath('storage', storage.name, 'content'), { content: 'snippets' }];
  const responses = await cached.ofNodes(
    targets.filter((target) => storage.nodes.has(target)),
    path,
    query,
  );
  const lists = new Map(responses.map((response) => [response.node, volumesIn(response)]));
  // A target's list may be empty only because this user cannot see snippets. So report the file as missing
  // only if the guest's current node does list snippets.
  const isAnyEmpty = [...lists.values()].some((files) => files?.size === 0);
  const onSource = isAnyEmpty ? volumesIn(await cached.ofNode(guest.node, path, query)) : undefined;
  return (target) => {
    if (!storage.nodes.has(target)) return false;
    const files = lists.get(target);
    return files && (files.size > 0 || onSource?.size) ? files.has(volume) : undefined;
  };
}
