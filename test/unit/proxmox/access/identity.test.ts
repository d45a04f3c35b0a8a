import { expect } from 'chai';
import {
  describeChangeOfIdentity,
  isIdentityOf,
  withConfirmedChange,
} from '../../../../src/proxmox/access/identity.ts';

const fingerprint = (pair: string) => Array.from({ length: 32 }, () => pair).join(':');
const CLUSTER = { identity: 'lab/key:aa', formerIdentities: ['pve1/key:aa', `lab/${fingerprint('A1')}`] };

describe('a stored identity', () => {
  for (const [stored, situation, isOwn] of [
    ['lab/key:aa', 'with the same name and key', true],
    ['lab/key:bb', 'with another key', false],
    ['copy/key:aa', 'with another name', false],
    ['pve1/key:aa', 'of one of its nodes, with the same key', true],
    ['pve1/key:bb', 'of one of its nodes, with another key', false],
    ['lab', 'with the name alone', true],
    ['lab/sha256:a131', 'with the name and a digest that names no CA', true],
    ['other/sha256:a131', 'with another name and a digest that names no CA', false],
    [`lab/${fingerprint('A1')}`, "with the name and a known certificate's fingerprint", true],
    [`lab/${fingerprint('B2')}`, "with the name and an unknown certificate's fingerprint", false],
    [`other/${fingerprint('A1')}`, "with another name and a known certificate's fingerprint", false],
    [undefined, 'that is missing', false],
  ] as const) {
    it(`${situation} is ${isOwn ? '' : 'not '}the cluster's`, () => {
      expect(isIdentityOf(stored, CLUSTER)).to.equal(isOwn);
    });
  }

  for (const [stored, situation, isOwn] of [
    [`lab/${fingerprint('B2')}`, 'an unknown fingerprint', true],
    [`other/${fingerprint('B2')}`, 'another name', false],
    ['lab/key:bb', 'another key', false],
  ] as const) {
    it(`with ${situation} is ${isOwn ? '' : 'not '}the cluster's on one of its nodes`, () => {
      expect(isIdentityOf(stored, { ...CLUSTER, isOwnNode: true })).to.equal(isOwn);
    });
  }

  it('with a key is not that of an endpoint that withholds its CA', () => {
    expect(isIdentityOf('lab/key:aa', { identity: 'lab' })).to.equal(false);
  });

  for (const [change, situation, isOwn] of [
    ['lab/key:bb,lab/key:aa', 'this change', true],
    ['lab/key:bb,lab/key:cc', 'a change to another cluster', false],
    ['lab/key:cc,lab/key:aa', 'a change from another cluster', false],
    [undefined, 'nothing', false],
  ] as const) {
    it(`with another key is ${isOwn ? '' : 'not '}the cluster's if a user has confirmed ${situation}`, () => {
      expect(isIdentityOf('lab/key:bb', withConfirmedChange(CLUSTER, change))).to.equal(isOwn);
    });
  }

  for (const [identity, clause] of [
    ['other/key:aa', "The cluster now reports the name 'other' instead of 'lab'"],
    ['lab/key:bb', "The cluster 'lab' has another CA than before"],
    ['lab', "The cluster 'lab' no longer reports its CA"],
  ] as const) {
    it(`that differs from ${identity} is described by what has changed`, () => {
      expect(describeChangeOfIdentity('lab/key:aa', identity)).to.equal(clause);
    });
  }
});
