import { expect } from 'chai';
import { findCondition } from '../../../../src/api/condition-updates.ts';
import { kindSchema } from '../../../../src/api/validation/crd-schema.ts';
import type { StructuralSchema } from '../../../../src/api/validation/structural-schema.ts';
import { createSchemaAwareClient } from '../../../../src/operator/controllers/schema-aware-client.ts';
import { createServedSchemas } from '../../../../src/operator/controllers/served-schemas.ts';
import { BALANCE_POLICIES, type StoredPolicy } from '../../../../src/resources/kinds.ts';
import { createRecordingLogger } from '../../../support/commands/recording-logger.ts';
import { maximalValue } from '../../../support/crds/fullest.ts';
import { apiError, createFakeApiClient } from '../../../support/kubernetes/fake-api-client.ts';
import { olderSchema, publishing } from '../../../support/kubernetes/published-schemas.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const { signal } = new AbortController();
const NOW = '2026-01-01T00:00:00Z';
const READY = {
  type: 'Ready',
  status: 'True',
  reason: 'Idle',
  message: 'All is well.',
  lastTransitionTime: NOW,
};
const PLAN = { id: '1-a', time: NOW, strategy: 'Cslb', migrationCount: 0, migrations: [], specDigest: 'b' };
const STATUS = { activity: 'Idle', lastEvaluationTime: NOW, conditions: [READY], plan: PLAN };

describe('an API server whose CRDs are older than the operator', () => {
  let schema: StructuralSchema;
  let reads: number;

  /** The operator's client, and what is stored by it. */
  async function start() {
    reads = 0;
    const logger = createRecordingLogger();
    const api = createFakeApiClient();
    const { apiVersion, kind } = BALANCE_POLICIES;
    api.put({ apiVersion, kind, metadata: { name: 'lab', namespace: 'lab' }, ...{ spec: policySpec() } });
    const client: typeof api = {
      ...api,
      async applyStatus(...call) {
        const { properties = {} } = schema.properties?.status ?? {};
        if (Object.keys(call[1].status).some((name) => !(name in properties))) throw apiError(500);
        return await api.applyStatus(...call);
      },
      async getDocument(...call) {
        reads += 1;
        return await publishing(() => schema)(...call);
      },
    };
    const schemas = createServedSchemas({ client, clock: createVirtualClock(), logger });
    await schemas.refresh(signal);
    const fitting = createSchemaAwareClient(client, schemas);
    const read = async () => {
      const policy = await fitting.get<StoredPolicy>(BALANCE_POLICIES, 'lab', 'lab', signal);
      return policy ?? expect.fail('There is no policy.');
    };
    return {
      logger,
      schemas,
      read,
      stored: () => api.read<StoredPolicy>('BalancePolicy', 'lab/lab')?.status ?? {},
      write: async (status: object) =>
        fitting.applyStatus(BALANCE_POLICIES, { ...(await read()), status }, 'test', signal),
    };
  }

  it('gets the oldest condition types if it has no room for all, as after a rollback of the CRDs', async () => {
    schema = structuredClone(olderSchema());
    Object.assign(schema.properties?.status?.properties?.conditions ?? {}, { maxItems: 2 });
    const { write, stored } = await start();
    const conditions = ['GuestsDisplaced', 'Stalled', 'Ready'].map((type) => ({ ...READY, type }));
    const written = await write({ conditions });

    expect(stored().conditions?.map(({ type }) => type)).to.deep.equal(['Ready', 'Stalled']);
    expect(written).to.deep.include({ status: { conditions } });
  });

  it('gets no field that it does not know, and reports it in the condition Ready and in the log', async () => {
    schema = olderSchema('status.activity', 'status.plan.specDigest');
    const { logger, schemas, write, stored } = await start();
    await write(STATUS);

    const { specDigest: _, ...plan } = PLAN;
    expect(stored()).to.deep.include({ lastEvaluationTime: NOW, plan }).and.to.not.have.property('activity');
    expect(findCondition(stored().conditions, 'Ready')?.message).to.match(
      /^The CustomResourceDefinition is older than the operator: apply .*\. All is well\.$/,
    );
    expect(schemas.missing('BalancePolicy')).to.deep.equal(['status.activity', 'status.plan.specDigest']);
    expect(logger.lines.map(({ message }) => message).join()).to.contain('older than the operator');
  });

  it('has dropped fields cached, so the operator reads back what it wrote until another client changes it', async () => {
    schema = olderSchema('status.activity', 'status.plan.specDigest');
    const { read, write } = await start();

    expect(await write(STATUS)).to.have.deep.property('status', STATUS);
    expect((await read()).status).to.deep.equal(STATUS);
  });

  it('gets no status without a migration whose state it does not know', async () => {
    schema = kindSchema('BalancePolicy');
    const { write, stored } = await start();
    const { items } = schema.properties?.status?.properties?.migrations ?? {};
    const migration = Object(items && maximalValue(items));
    await write({ ...STATUS, migrations: [migration] });
    const before = stored();
    const unknown = { ...migration, id: 'b', state: 'Unheard' };
    const error = await write({ ...STATUS, migrations: [migration, unknown] }).catch(String);

    expect(error).to.contain('status.migrations cannot be stored: the CustomResourceDefinition is older');
    expect(before.migrations).to.have.lengthOf(1);
    expect(stored()).to.equal(before);
  });

  it('may have been rolled back since the last check', async () => {
    schema = kindSchema('BalancePolicy');
    const { write, stored } = await start();
    await write(STATUS);
    expect(stored()).to.deep.equal(STATUS);
    schema = olderSchema('status.activity', 'status.evaluation');
    await write({ ...STATUS, inFlight: 1 });

    expect(stored()).to.include({ inFlight: 1 }).and.to.not.have.property('activity');
  });

  it('is asked for its schemas only when they have changed', async () => {
    schema = kindSchema('BalancePolicy');
    const { schemas } = await start();
    expect(reads).to.equal(2);
    expect(await schemas.refresh(signal)).to.equal(false);
    expect(reads).to.equal(3);
  });
});
