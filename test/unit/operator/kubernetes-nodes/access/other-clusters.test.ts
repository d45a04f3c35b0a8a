import { expect } from 'chai';
import {
  describeFailure,
  RequestFailure,
} from '../../../../../src/operator/kubernetes-nodes/access/api-server.ts';
import { connectOtherCluster } from '../../../../../src/operator/kubernetes-nodes/access/other-clusters.ts';
import { apiError, createFakeApiClient } from '../../../../support/kubernetes/fake-api-client.ts';
import { createVirtualClock } from '../../../../support/virtual-time/virtual-clock.ts';

describe('The Secret for another Kubernetes cluster', () => {
  async function problemOf(api: ReturnType<typeof createFakeApiClient>) {
    const target = {
      cluster: 'shop',
      tenant: 'lab',
      secret: () => ({ namespace: 'lab', name: 'shop-nodes' }),
    };
    const { store } = connectOtherCluster(target, {
      client: api,
      clock: createVirtualClock(),
      openKubernetes: () => expect.fail('opens no connection'),
    });
    const list = await store.read(new AbortController().signal);
    return list instanceof RequestFailure ? describeFailure(list) : undefined;
  }

  it('is what the message names when it is missing', async () => {
    expect(await problemOf(createFakeApiClient())).to.match(
      /^The nodes of 'shop' are not known: There is no Secret 'shop-nodes' in namespace 'lab'/,
    );
  });

  it('is what the message names when the operator may not read it', async () => {
    const api = createFakeApiClient();
    api.fail('get', apiError(403));
    expect(await problemOf(api)).to.match(
      /^The nodes of 'shop' are not known: Secret 'lab\/shop-nodes' may not be read: allow the operator's ServiceAccount/,
    );
  });

  it('is not the fault of that cluster when the operator cannot read it', async () => {
    const api = createFakeApiClient();
    api.fail('get', apiError(503));
    expect(await problemOf(api)).to.equal(
      "The nodes of 'shop' are not known: the operator's own API server returned HTTP 503.",
    );
  });
});
