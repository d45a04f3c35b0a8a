// @extended: It is slow.
import { expect } from 'chai';
import { listNodes } from '../../../src/operator/kubernetes-nodes/access/node-api.ts';
import { openTenantClient } from '../../../src/operator/kubernetes-nodes/access/tenant-client.ts';
import { createMemoryBudget } from '../../../src/proxmox/responses/memory-budget.ts';
import { createRecordingLogger } from '../../support/commands/recording-logger.ts';
import {
  json,
  list,
  type Script,
  type ScriptedApiServer,
  startScriptedApiServer,
  status,
} from '../../support/kubernetes/scripted-api-server.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const MIB = 1_024 ** 2;
const REJECTED = "could not list nodes in the Kubernetes cluster 'blue' (the response is invalid, too large";

describe('the API server that a tenant names in kubernetesClusters', () => {
  let server: ScriptedApiServer;
  const memory = createMemoryBudget(2 * MIB);
  const node = (metadata: object = {}) => ({
    metadata: { name: 'a', uid: 'a', resourceVersion: '1', ...metadata },
  });
  const endless = (...items: object[]) =>
    json({ metadata: { resourceVersion: '1', continue: 'more' }, items });

  before(async () => {
    server = await startScriptedApiServer();
  });

  after(() => server.goDown());

  async function read(...scripts: Script[]) {
    server.requests.length = 0;
    server.script('other', ...scripts);
    const clock = createVirtualClock();
    const options = { userAgent: 'test', requestTimeoutMs: 10_000, clock, logger: createRecordingLogger() };
    const opened = openTenantClient({ ...options, kubeConfig: server.kubeConfig() }, (max) =>
      memory.open('team', max),
    );
    try {
      return await listNodes({ ...opened, cluster: 'blue', clock }, new AbortController().signal).catch(
        String,
      );
    } finally {
      await opened.close();
    }
  }

  it('cannot fill the memory with one response or with many pages', async () => {
    expect(await read(list('1', { ...node(), padding: 'x'.repeat(2 * MIB) }))).to.include(REJECTED);
    expect(await read(endless(node({ labels: { a: 'x'.repeat(20_000) } })))).to.include(REJECTED);
    expect(server.requests.length).to.be.lessThan(10);
    expect(await read(endless(node()), list('1', node({ name: 'b' })))).to.have.length(2);
  });

  it('cannot keep the operator busy with empty pages', async () => {
    expect(await read(endless())).to.include(REJECTED);
  });

  it('yields neither a partial list nor error text', async () => {
    const result = await read(endless(node()), status(500, 'internal page'));
    expect(result).to.include('HTTP 500').and.not.include('internal page');
  });

  it('cannot put other text than a name into commands, nor break the operator with other types', async () => {
    expect(await read(list('1', node({ name: 'two words' })))).to.include(REJECTED);
    const odd = {
      ...node({ labels: 'a', annotations: [1] }),
      spec: { taints: 1, providerID: 'a\nb' },
      status: { conditions: [null], nodeInfo: { systemUUID: {} } },
    };
    const [parsed] = await read(list('1', odd));
    expect(parsed).to.deep.include({ labels: {}, providerId: 'a b', systemUuid: undefined, isReady: false });
  });
});
