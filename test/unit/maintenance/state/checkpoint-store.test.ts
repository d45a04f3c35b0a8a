import { expect } from 'chai';
import { checkpointOf } from '../../../../src/operator/maintenance-lifecycle/checkpoint.ts';
import { createCheckpointStore } from '../../../../src/operator/maintenance-lifecycle/checkpoint-store.ts';
import { createOperatorMetrics } from '../../../../src/operator/metrics/operator-metrics.ts';
import { createRecordingLogger } from '../../../support/commands/recording-logger.ts';
import { apiError } from '../../../support/kubernetes/fake-api-client.ts';
import { boundWorld, PVE1, runUntil } from '../../../support/maintenance/recovery-world.ts';
import {
  CHECKPOINTS,
  checkpointData,
  createOwnNamespace,
  setCheckpoints,
} from '../../../support/policies/own-namespace.ts';
import { createVirtualClock } from '../../../support/virtual-time/virtual-clock.ts';

const { signal } = new AbortController();

describe('the checkpoint store', () => {
  let maintenance: NonNullable<ReturnType<typeof checkpointOf>>;

  before(async () => {
    const world = boundWorld();
    world.maintain(PVE1);
    await runUntil(world, 'Rebooting');
    maintenance = checkpointOf(world.maintenance()) ?? expect.fail('no checkpoint');
  });

  function open(client = createOwnNamespace()) {
    const logger = createRecordingLogger();
    const store = createCheckpointStore({ client, checkpointConfigMap: CHECKPOINTS, logger });
    return { client, logger, store };
  }

  it('loads the checkpoints of the previous process, even if the first read fails', async () => {
    const { client, store } = open();
    await store.save('lab/kernel', { maintenance, problem: 'Start it.' }, signal);
    const next = open(client).store;
    const keys: string[] = [];
    client.fail('get', apiError(503));
    await next.sync(signal);
    next.onChange((key) => keys.push(key));
    await next.sync(signal);
    expect(keys).to.deep.equal(['lab/kernel']);
    expect(next.list()).to.deep.equal([{ maintenance, problem: 'Start it.' }]);
  });

  it('retries a failed write, and can remove a checkpoint whose write got no response', async () => {
    const { client, store } = open();
    client.fail('patch', apiError(503));
    await store.save('lab/kernel', { maintenance }, signal);
    await store.sync(signal);
    expect(Object.keys(checkpointData(client))).to.have.length(1);
    client.fail('patch', apiError(undefined), { after: true });
    await store.save('lab/kernel', { maintenance, problem: 'Start it.' }, signal);
    await store.save('lab/kernel', undefined, signal);
    expect(checkpointData(client)).to.deep.equal({});
  });

  it('counts an unsaved checkpoint in a metric until the write succeeds', async () => {
    const { client, store } = open();
    const { registry } = createOperatorMetrics({
      ...{
        version: '0',
        clock: createVirtualClock(),
        eventLoopLagMs: () => 0,
        lease: undefined,
        apiServer: 'host',
      },
      ...{ policies: () => [], clusters: () => [], maintenances: () => [] },
      unsavedCheckpoints: store.countUnsaved,
    });
    client.fail('patch', apiError(403));
    await store.save('lab/kernel', { maintenance }, signal);
    expect(await registry.metrics()).to.include('pve_cslb_maintenance_unsaved_checkpoints 1\n');
    await store.sync(signal);
    expect(await registry.metrics()).to.include('pve_cslb_maintenance_unsaved_checkpoints 0\n');
  });

  it('names the command that creates a missing ConfigMap', async () => {
    const { client, store, logger } = open();
    client.remove('ConfigMap', 'system/checkpoints');
    await store.save('lab/kernel', { maintenance }, signal);
    expect(logger.lines[0]?.fields.detail).to.include('`kubectl create configmap checkpoints -n system`');
  });

  it('ignores and removes the dismissal of an earlier maintenance with the same name', async () => {
    const { client, store } = open();
    setCheckpoints(client, { 'lab.kernel.dismissed': 'another UID' });
    await store.save('lab/kernel', { maintenance }, signal);
    expect(store.isDismissed({ maintenance })).to.equal(false);
    expect(checkpointData(client)).to.have.all.keys('lab.kernel.json');
  });

  it('writes a valid ConfigMap key even for a name of 253 characters and a UID with parentheses', async () => {
    const { client, store } = open();
    const metadata = { ...maintenance.metadata, name: 'x'.repeat(253), uid: '(old)' };
    await store.save(`lab/${metadata.name}`, { maintenance: { ...maintenance, metadata } }, signal);
    expect(Object.keys(checkpointData(client)).join()).to.match(/^lab\.[\w.-]{1,240}$/);
  });

  it('keeps one namespace from filling the ConfigMap', async () => {
    const { client, store } = open();
    const save = (namespace: string, name: string) => {
      const metadata = { namespace, name, uid: name, resourceVersion: '' };
      const checkpoint = { maintenance: { ...maintenance, metadata }, problem: 'x'.repeat(10_000) };
      return store.save(`${namespace}/${name}`, checkpoint, signal);
    };
    for (let index = 0; index < 20; index += 1) await save('greedy', `greedy-${index}`);
    await save('modest', 'modest');
    expect(JSON.stringify(checkpointData(client)).length).to.be.below(140 * 1024);
    expect(checkpointData(client)).to.include.keys('greedy.greedy-0.json', 'modest.modest.json');
    expect(store.countUnsaved()).to.equal(21 - Object.keys(checkpointData(client)).length / 2);
  });
});
