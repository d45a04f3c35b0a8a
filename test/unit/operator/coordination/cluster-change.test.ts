import { expect } from 'chai';
import { OTHER_CLUSTER } from '../../../../src/api/resource.ts';
import { fateOfRecords, rejectForeignWork } from '../../../../src/operator/coordination/cluster-change.ts';
import { withIdentity } from '../../../../src/operator/coordination/object-scratch.ts';
import { policyWith } from '../../../support/policies/cluster-states.ts';
import { storedCluster } from '../../../support/policies/stored-cluster.ts';

const PROBED = { identity: 'lab/key:bb' };
const CHANGE = 'lab/key:aa,lab/key:bb';

function clusterWithAnswer(answer: string | undefined) {
  const { metadata, ...cluster } = storedCluster({});
  return {
    ...cluster,
    metadata: { ...metadata, ...(answer && { annotations: { [OTHER_CLUSTER]: answer } }) },
  };
}

describe("a PveCluster's records", () => {
  for (const [situation, stored, answer, fate] of [
    ['that name no cluster', undefined, undefined, 'Keep'],
    ['of the probed cluster', PROBED.identity, CHANGE, 'Keep'],
    ['of another cluster, which the user has given up,', 'lab/key:aa', CHANGE, 'Discard'],
  ] as const) {
    it(`${situation} have the fate ${fate}`, () => {
      expect(fateOfRecords(clusterWithAnswer(answer), stored, PROBED)).to.equal(fate);
    });
  }

  for (const [situation, answer] of [
    ['without an answer', undefined],
    ['with the answer to an earlier change', 'lab/key:cc,lab/key:bb'],
  ] as const) {
    it(`of another cluster stall it ${situation}, and the message has both answers`, () => {
      expect(() => fateOfRecords(clusterWithAnswer(answer), 'lab/key:aa', PROBED))
        .to.throw(new RegExp(`same-cluster=${CHANGE}\`.*other-cluster=${CHANGE}\``))
        .with.property('code', 'ClusterChanged');
    });
  }

  it("are all that the message offers to erase, because a policy's history stays", () => {
    expect(() => fateOfRecords(clusterWithAnswer(undefined), 'lab/key:aa', PROBED)).to.throw(
      /erases the PveCluster's history .* Policies keep their own histories/,
    );
  });
});

describe("a policy's migration", () => {
  const follow = (identity: string) => () =>
    rejectForeignWork(policyWith({}), { identity, clause: 'guest 101 is migrating' }, PROBED);

  it('is followed on the cluster where it began', () => {
    expect(follow(PROBED.identity)).to.not.throw();
  });

  it('stalls the policy on another cluster, and the message has the confirmation', () => {
    expect(follow('lab/key:aa')).to.throw(`same-cluster=${CHANGE}`);
  });

  const fingerprinted = `lab/${Array.from({ length: 32 }, () => 'AB').join(':')}`;

  it('stalls the policy if it names an unknown certificate', () => {
    expect(follow(fingerprinted)).to.throw('has another CA certificate than before');
  });

  const statusWith = (identity: string) => {
    const place = { vmid: 101, type: 'qemu', name: 'web', source: 'pve1', target: 'pve2' } as const;
    const intent = { id: 'first', state: 'Running', intentTime: '2026-01-01T00:00:00Z' } as const;
    return withIdentity({ migrations: [{ ...place, ...intent, identity, identityProven: true }] }, PROBED);
  };

  it('is followed after a renewal, once the status has the identity of the cluster', () => {
    expect(follow(statusWith(fingerprinted).migrations[0]?.identity ?? fingerprinted)).to.not.throw();
  });

  it('counts across namespaces only while it has the identity that was proven', () => {
    const proofs = [PROBED.identity, 'lab/key:aa'].map(
      (each) => statusWith(each).migrations[0]?.identityProven,
    );
    expect(proofs).to.deep.equal([true, false]);
  });
});
