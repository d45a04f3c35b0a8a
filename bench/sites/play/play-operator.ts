import { findCondition } from '../../../src/api/condition-updates.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import { validateManifest } from '../../../src/api/validation/validate-manifest.ts';
import type { Clock } from '../../../src/lib/clock.ts';
import { formatTime } from '../../../src/lib/timestamp.ts';
import type { StoredMaintenance } from '../../../src/resources/kinds.ts';
import { createFakeApiClient, type FakeApiClient } from '../../../test/support/kubernetes/fake-api-client.ts';
import { policySpec } from '../../../test/support/policies/policy-spec.ts';
import { MINUTE_MS } from '../../../test/support/soak/sites/calendar.ts';
import { putSiteObjects, startSiteOperator } from '../../../test/support/soak/sites/site-operator.ts';
import { NAMESPACE } from '../../../test/support/soak/soak-objects.ts';
import { type DrawnSite, isMaintenance, type MaintenanceWork, type PolicyWork } from '../draw/site.ts';
import { createApprover } from './approver.ts';
import { maintenanceFields, policyFields } from './site-specs.ts';
import type { SiteWorld } from './site-world.ts';
import { createStatusReader } from './status-reader.ts';
import type { WorkReport } from './work-report.ts';

/** Beside a maintenance, the policy moves nothing, so that every guest that is away is the maintenance's. */
const IDLE_POLICY = { mode: 'DryRun', interval: '1h' };

/** Runs the whole operator until the site's time is over, or its maintenance is complete. */
export async function playOperator(
  world: SiteWorld,
  work: PolicyWork | MaintenanceWork,
): Promise<WorkReport> {
  const { site, proxmox, clock } = world;
  const api = createFakeApiClient();
  const spec = policySpec({
    ...policyFields(site),
    ...(isMaintenance(work) ? IDLE_POLICY : { mode: work.kind }),
  });
  putSiteObjects(api, proxmox, spec, clock.now());
  if (isMaintenance(work)) putMaintenance(api, site, work);
  const reader = createStatusReader(api, isMaintenance(work) ? 'NodeMaintenance' : 'BalancePolicy', world);
  const approve = work.kind === 'Approve' ? createApprover(api, world, work.approvalMinutes) : undefined;
  const stretched: Clock = {
    ...clock,
    sleep: (milliseconds, signal) => clock.sleep(world.stretch(milliseconds), signal),
  };
  const operator = startSiteOperator(api, proxmox, stretched, world.random);
  while (clock.now() < site.endTime && !isComplete(api)) {
    await world.pass(MINUTE_MS);
    reader.read();
    approve?.();
    api.calls.length = 0;
  }
  const errors = [...operator.errors];
  operator.kill();
  return { ...reader.counts(), errors };
}

function putMaintenance(api: FakeApiClient, site: DrawnSite, work: MaintenanceWork): void {
  const metadata = { name: 'work', namespace: NAMESPACE };
  const spec = { clusterRef: { name: 'soak' }, ...maintenanceFields(site, work) };
  const validation = validateManifest({ apiVersion: API_VERSION, kind: 'NodeMaintenance', metadata, spec });
  if (validation.kind === 'Invalid') throw new Error(JSON.stringify(validation.problems));
  api.put({
    ...validation.object,
    metadata: { ...metadata, generation: 1, creationTimestamp: formatTime(site.startTime) },
  });
}

function isComplete(api: FakeApiClient): boolean {
  const [maintenance] = api.all<StoredMaintenance>('NodeMaintenance');
  return findCondition(maintenance?.status?.conditions, 'Complete')?.status === 'True';
}
