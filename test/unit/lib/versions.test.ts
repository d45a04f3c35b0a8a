import { expect } from 'chai';
import { compareVersions } from '../../../src/lib/versions.ts';

describe('compareVersions', () => {
  it('sorts machine versions and kernel releases by their numbers', () => {
    const machines = ['2.9', '2.12', '9.2', '9.2+pve2', '9.2+pve10', '10.0'];
    const kernels = ['6.8.4-2-pve', '6.8.12-4-pve', '6.8.12-10-pve', '6.8.12+deb13-amd64', '6.14.8-2-pve'];
    for (const versions of [machines, kernels])
      expect(versions.toReversed().sort(compareVersions)).to.deep.equal(versions);
  });
});
