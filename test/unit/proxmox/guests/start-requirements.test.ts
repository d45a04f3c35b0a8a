import { expect } from 'chai';
import { OperatorError } from '../../../../src/lib/errors.ts';
import { ProxmoxError } from '../../../../src/proxmox/client/proxmox-error.ts';
import { createTargetChecks } from '../../../../src/proxmox/guests/target-checks.ts';
import type { OpenAccount } from '../../../../src/proxmox/responses/memory-budget.ts';
import type { ProxmoxReader, ProxmoxResponse } from '../../../../src/proxmox/responses/reader.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';
import { countAccounts } from '../../../support/proxmox-api/counted-accounts.ts';
import { fakeReader, fixtureError } from '../../../support/proxmox-api/fake-reader.ts';

const signal = new AbortController().signal;
const NOW = 1_000_000;
const MISSING = new ProxmoxError('InvalidRequest', 'interface does not exist', {
  status: 400,
  text: 'Parameter verification failed.',
  fields: { iface: 'interface does not exist' },
  proxmoxTime: NOW,
});

type Answers = Readonly<Record<string, unknown>>;

const ON_NET = { config: { net0: 'bridge=net' }, machine: undefined };

/** Returns a function that finds what a guest on pve1 is missing on pve2. */
function lackFinder(
  reader: ProxmoxReader,
  facts: { config: Answers; machine: string | undefined },
  openAccount?: OpenAccount,
) {
  const checks = createTargetChecks(reader, openAccount);
  checks.setCluster(cluster({ nodes: [node('pve1'), node('pve2')], guests: [guest(100, 'pve1')] }));
  return async (proxmoxTime = NOW, until = signal, preflight: { target?: string } = {}) =>
    (await checks.check({ ...guest(100, 'pve1'), ...preflight }, { ...facts, proxmoxTime }, until)).lacks;
}

function versions(...found: readonly string[]): Answers {
  return {
    '/nodes/pve2/capabilities/qemu/machines': found.map((version) => ({
      id: `pc-q35-${version}`,
      type: 'q35',
      version,
    })),
  };
}

describe('the lookup of what a node lacks', () => {
  const machines: readonly (readonly [string, readonly string[], string | undefined])[] = [
    ['10.1', ['9.2', '10.1', '10.0'], undefined],
    ['10.1', ['9.2', '10.0', '10.0+pve1'], '10.0+pve1'],
    ['9.2', ['9.2+pve1', '9.2'], undefined],
    ['9.2+pve1', ['9.2+pve1', '9.2'], undefined],
    ['9.2+pve1', ['9.2'], '9.2'],
    ['9.2+pve1', ['9.2', '10.0'], '10.0'],
    ['4.1+pve2', ['4.1', '8.1'], undefined],
    ['9.10', ['9.9'], '9.9'],
    ['10.1', [], undefined],
  ];
  for (const [machine, known, newest] of machines) {
    it(`judges the machine version ${machine} on a node whose QEMU knows ${known.join(', ') || 'none'}`, async () => {
      const expected = newest === undefined ? [] : [{ node: 'pve2', kind: 'Machine', machine, newest }];
      expect(await lackFinder(fakeReader(versions(...known)), { config: {}, machine })()).to.deep.equal(
        expected,
      );
    });
  }

  const bridge = { type: 'bridge' };
  const networks: readonly (readonly [string, Answers, boolean])[] = [
    ['a bridge that the node has', { '/nodes/pve2/network/net': bridge }, false],
    [
      'a bridge that the node does not have',
      {
        '/nodes/pve1/network/net': bridge,
        '/nodes/pve2/network/net': MISSING,
        '/nodes/pve2/network': [],
      },
      true,
    ],
    [
      'a VNet of both nodes',
      {
        '/nodes/pve1/network/net': MISSING,
        '/nodes/pve2/network/net': MISSING,
        '/nodes/pve2/network': [{ iface: 'net' }],
      },
      false,
    ],
    [
      'a VNet of the other node',
      {
        '/nodes/pve1/network/net': MISSING,
        '/nodes/pve2/network/net': MISSING,
        '/nodes/pve1/network': [{ iface: 'net' }],
        '/nodes/pve2/network': [{ iface: 'vmbr0' }],
      },
      true,
    ],
    [
      'a VNet that this user may not see',
      {
        '/nodes/pve1/network/net': MISSING,
        '/nodes/pve2/network/net': MISSING,
        '/nodes/pve1/network': [],
        '/nodes/pve2/network': [],
      },
      false,
    ],
    [
      'a bridge that the node does not tell about',
      { '/nodes/pve2/network/net': fixtureError('596_node_hangs') },
      false,
    ],
  ];
  for (const [what, answers, missing] of networks) {
    it(`reports ${missing ? 'a' : 'no'} missing network for ${what}`, async () => {
      const expected = missing ? [{ node: 'pve2', kind: 'Network', network: 'net' }] : [];
      expect(await lackFinder(fakeReader(answers), ON_NET)()).to.deep.equal(expected);
    });
  }

  describe('is repeated', () => {
    const MINUTE = 60_000;
    const hidden = fixtureError('596_node_hangs');

    /** Checks once a minute, and returns the minutes until the request is repeated. */
    async function minutesUntilAsked(answer: unknown, preflight: { target?: string } = {}): Promise<number> {
      const source = { '/nodes/pve1/network/net': bridge };
      const reader = fakeReader({ ...source, '/nodes/pve2/network/net': answer, '/nodes/pve2/network': [] });
      const find = lackFinder(reader, ON_NET);
      const asked = () => reader.calls.filter(({ path }) => path === '/nodes/pve2/network/net').length;
      for (let minutes = 0; ; minutes += 1) {
        await find(NOW + minutes * MINUTE, signal, preflight);
        if (asked() > 1) return minutes;
      }
    }

    it('after an hour if the node has it', async () => {
      expect(await minutesUntilAsked(bridge)).to.equal(60);
    });

    it('after five minutes if the node does not have it, or does not report', async () => {
      expect(await minutesUntilAsked(MISSING)).to.equal(5);
      expect(await minutesUntilAsked(hidden)).to.equal(5);
    });

    it('at once if the guest is about to migrate there', async () => {
      expect(await minutesUntilAsked(bridge, { target: 'pve2' })).to.equal(1);
    });
  });

  it('rethrows a cluster-wide error, and does not cache it', async () => {
    let answer: unknown = new OperatorError('Unreachable', 'nobody answers');
    const find = lackFinder(fakeReader({ '/nodes/pve2/network/net': () => answer }), ON_NET);
    const outcome = await find().catch((error: unknown) => error);
    expect(outcome).to.equal(answer);
    answer = bridge;
    expect(await find()).to.deep.equal([]);
  });

  describe('with several who wait for the same response', () => {
    /** Sets up requests whose responses the test supplies manually. */
    function slow() {
      const requests: PromiseWithResolvers<ProxmoxResponse>[] = [];
      const { openAccount, open } = countAccounts();
      const reader: ProxmoxReader = {
        get(path) {
          if (path !== '/nodes/pve2/network/net') return fakeReader({}).get(path);
          const request = Promise.withResolvers<ProxmoxResponse>();
          requests.push(request);
          return request.promise;
        },
      };
      const find = lackFinder(reader, ON_NET, openAccount);
      return { requests, open, find };
    }
    const answer = { data: bridge, proxmoxTime: NOW };

    it('fails only the one that gives up', async () => {
      const { requests, find } = slow();
      const impatient = new AbortController();
      const first = find(NOW, impatient.signal).catch((error: unknown) => error);
      const second = find(NOW);
      impatient.abort('enough');
      expect(await first).to.equal('enough');
      requests[0]?.resolve(answer);
      expect(await second).to.deep.equal([]);
      expect(requests).to.have.lengthOf(1);
    });

    it('keeps the newer response when an older request fails late', async () => {
      const { requests, open, find } = slow();
      const first = find(NOW).catch((error: unknown) => error);
      const second = find(NOW + 300_000);
      const fault = new OperatorError('Unreachable', 'nobody answers');
      requests[0]?.reject(fault);
      expect(await first).to.equal(fault);
      // The newer request, the source's bridge, both nodes' lists of interfaces and the backup jobs.
      expect(open()).to.equal(5);
      requests[1]?.resolve(answer);
      expect(await second).to.deep.equal([]);
      await find(NOW + 300_001);
      expect(requests).to.have.lengthOf(2);
    });
  });
});
