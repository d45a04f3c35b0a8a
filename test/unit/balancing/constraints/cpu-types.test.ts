import { expect } from 'chai';
import { cpuTypeFeatures } from '../../../../src/balancing/constraints/cpu-types.ts';

/** Those of the given features that a type demands. */
function demanded(type: string, among: string, flags?: readonly string[]): string {
  const features = cpuTypeFeatures(type, flags);
  return among
    .split(' ')
    .filter((name) => features?.has(name))
    .join(' ');
}

describe('the CPU features that a CPU type demands', () => {
  const WITH_TSX =
    'Haswell Haswell-v3 Broadwell-IBRS Skylake-Client-IBRS Skylake-Server Cascadelake-Server-v2 Cooperlake-v2 ' +
    'Icelake-Server Icelake-Server-v7 SapphireRapids-v4 GraniteRapids';
  const WITHOUT_TSX =
    'Haswell-v2 Haswell-noTSX-IBRS Broadwell-noTSX Skylake-Client-v4 Skylake-Server-noTSX-IBRS ' +
    'Cascadelake-Server-noTSX Cascadelake-Server-v5 Icelake-Server-noTSX Icelake-Server-v6 SierraForest EPYC';

  it('include transactional memory only in the versions that have it', () => {
    for (const type of WITH_TSX.split(' ')) expect(demanded(type, 'hle rtm'), type).to.equal('hle rtm');
    for (const type of WITHOUT_TSX.split(' ')) expect(demanded(type, 'hle rtm'), type).to.equal('');
  });

  for (const [type, among, expected] of [
    ['EPYC', 'ibpb ibrs xsaves', ''],
    ['EPYC-IBPB', 'ibpb ibrs xsaves', 'ibpb'],
    ['EPYC-v4', 'ibpb ibrs xsaves', 'ibpb xsaves'],
    ['EPYC-Rome', 'ibrs xsaves', 'xsaves'],
    ['EPYC-Rome-v3', 'ibrs xsaves', 'ibrs xsaves'],
    ['EPYC-Rome-v4', 'ibrs xsaves', 'ibrs'],
    ['IvyBridge', 'ibrs', ''],
    ['IvyBridge-IBRS', 'ibrs', 'ibrs'],
    ['Skylake-Server-v5', 'ibrs pku', 'ibrs pku'],
    ['KnightsMill', 'pcid invpcid smap avx512er', 'avx512er'],
    ['SandyBridge', 'xsaveopt', 'xsaveopt'],
    ['Opteron_G5', 'xsaveopt rdtscp', ''],
  ] as const) {
    it(`are, of ${among}, for ${type}: ${expected || 'none'}`, () => {
      expect(demanded(type, among)).to.equal(expected);
    });
  }

  it('are those of Icelake-Server for Icelake-Client, which Proxmox VE replaces', () => {
    expect(cpuTypeFeatures('Icelake-Client')).to.deep.equal(cpuTypeFeatures('Icelake-Server'));
    expect(cpuTypeFeatures('Icelake-Client-noTSX')).to.deep.equal(cpuTypeFeatures('Icelake-Server-noTSX'));
  });

  it('leave out UMIP, which KVM emulates on Intel', () => {
    expect(demanded('Icelake-Server', 'umip')).to.equal('');
  });

  it('change with flags that QEMU spells in another way than Linux', () => {
    const names = 'avx512_vnni avx512_vbmi2 avx512_bitalg';
    const flags = ['avx512vnni', 'avx512vbmi2', 'avx512bitalg'];
    const added = flags.map((flag) => `+${flag}`);
    const removed = flags.map((flag) => `-${flag}`);
    expect(demanded('kvm64', names, added)).to.equal(names);
    expect(demanded('Icelake-Server', names, removed)).to.equal('');
  });
});
