import { APPROVE } from '../../../src/api/resource.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import type { FakeApiClient } from '../../../test/support/kubernetes/fake-api-client.ts';
import { MINUTE_MS } from '../../../test/support/soak/sites/calendar.ts';
import type { SiteWorld } from './site-world.ts';

/** Returns one look of a person who reads the plan on offer, and approves that ID later, even if it has been replaced. */
export function createApprover(
  api: FakeApiClient,
  { clock, story }: SiteWorld,
  delayMinutes: number,
): () => void {
  let read: { readonly id: string; readonly dueTime: number } | undefined;
  return () => {
    const [policy] = api.all<StoredPolicy>('BalancePolicy');
    if (!policy) return;
    const id = offeredId(policy);
    if (id !== undefined) read ??= { id, dueTime: clock.now() + delayMinutes * MINUTE_MS };
    if (read === undefined || clock.now() < read.dueTime) return;
    api.put({ ...policy, metadata: { ...policy.metadata, annotations: { [APPROVE]: read.id } } });
    story.note(`A person approves ${read.id}`);
    read = undefined;
  };
}

function offeredId({ metadata, status: { plan, activity } = {} }: StoredPolicy): string | undefined {
  const isWaiting = activity === 'AwaitingApproval' || activity === 'OutsideWindow';
  return isWaiting && plan?.migrationCount && plan.id !== metadata.annotations?.[APPROVE]
    ? plan.id
    : undefined;
}
