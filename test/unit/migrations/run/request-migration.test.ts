import { expect } from 'chai';
import { isOperatorError } from '../../../../src/lib/errors.ts';
import { sendOnce } from '../../../../src/migrations/send-once.ts';
import { atFirstRequest } from '../../../support/guards/small-cluster.ts';
import { createOwner, planned } from '../../../support/migrations/migration-owner.ts';

const MOVE = planned('101 pve1 pve2');
const REFUSAL = { kind: 'Refused', message: 'no' } as const;

describe('a migrate request', () => {
  it('names no bandwidth limit unless there is one, and warns of an overridden tie', async () => {
    const { proxmox, request, warnings } = createOwner();
    await request(MOVE, ['its backups stop']);
    expect(proxmox.requests[0]).to.not.have.property('bandwidthLimitBytes');
    expect(warnings).to.deep.equal(['its backups stop']);
  });

  it('ends only its own entry if it is refused', async () => {
    const { proxmox, request, poll } = createOwner();
    await request(planned('102 pve1 pve3'));
    proxmox.nextStart(101, REFUSAL);
    await request(MOVE);
    expect(await poll()).to.deep.equal(['101 Refused']);
  });

  it('records no refusal if a user has wiped the status meanwhile', async () => {
    const { proxmox, stored, request, poll } = createOwner();
    proxmox.nextStart(101, REFUSAL);
    atFirstRequest(proxmox, () => Object.assign(stored, { status: {} }));
    await request(MOVE);
    expect(await poll()).to.deep.equal([]);
  });
});

describe('a request that must not be repeated', () => {
  for (const [situation, isClear, kind, steps] of [
    ['is sent after its intent is stored', true, 'Unknown', ['intent', 'send', 'Unknown']],
    ['is withdrawn if its last check fails', false, 'Unknown', ['intent', 'withdraw', 'Dropped']],
    [
      'is withdrawn if the client has not sent it',
      true,
      'NotSent',
      ['intent', 'send', 'withdraw', 'LeadershipUncertain'],
    ],
  ] as const) {
    it(situation, async () => {
      const done: string[] = [];
      const result = await sendOnce(createOwner().context, {
        timeoutMs: 1_000,
        storeIntent: async () => void done.push('intent'),
        preflight: async () => isClear,
        async send() {
          done.push('send');
          return { kind, message: 'no response' };
        },
        onNotSent: () => void done.push('withdraw'),
      }).then(
        (response) => response.kind,
        (error) => isOperatorError(error) && error.code,
      );
      expect([...done, result]).to.deep.equal(steps);
    });
  }
});
