import { expect } from 'chai';
import { BALANCE_OPTIONS } from '../../../src/commands/balance/balance-options.ts';
import { check } from '../../../src/commands/check.ts';
import { optionsInEnvironment, parseOptions } from '../../../src/commands/option-table.ts';
import { parseNodeSize, parsePercentage, parseSize } from '../../../src/commands/option-values.ts';
import { place } from '../../../src/commands/place.ts';

const GIB = 2 ** 30;

describe('values as users type them', () => {
  it('are sizes in binary units', () => {
    for (const text of ['16G', '16g', '16GB', '16Gi', '16GiB', '16 GiB', ' 16gb ', '16384M', '16.0G']) {
      expect(parseSize(text), text).to.equal(16 * GIB);
    }
    for (const text of ['', '16', '0G', '-1G', '16%', '16B', '16GG', '1e3G', 'G', `${'9'.repeat(400)}G`]) {
      expect(parseSize(text), text).to.equal(undefined);
    }
  });

  it('are percentages, also for a fraction', () => {
    expect(['20%', '20 %', '20', '-5%'].map(parsePercentage)).to.deep.equal([0.2, 0.2, undefined, undefined]);
    expect(parseOptions(['--tolerance', '20%'], BALANCE_OPTIONS).values.tolerance).to.equal('0.2');
    expect(optionsInEnvironment(BALANCE_OPTIONS, { CSLB_PERCENT_CPU: '40 %' })['percent-cpu']).to.equal(
      '0.4',
    );
  });

  it('have keys in any order, each once', () => {
    expect(parseNodeSize('cpus=32, memory=256 GB')).to.deep.equal({ memoryBytes: 256 * GIB, cpus: 32 });
    for (const text of ['cpus=32', 'cpus=1,cpus=2', 'memory=1G,cpus=2,memory=2G', 'memory=1G=2,cpus=2']) {
      expect(parseNodeSize(text), text).to.equal(undefined);
    }
  });

  for (const [option, given, ending] of [
    ['memory', '16384', ': did you mean 16384Mi?'],
    ['memory', '16', ': did you mean 16Gi?'],
    ['memory', '17179869184', ': did you mean 16384Mi?'],
    ['memory', '1,5G', ': did you mean 1.5G?'],
    ['disk', '500', ': did you mean 500Gi?'],
    ['growth', '20', ': did you mean 20%?'],
    ['growth', '0.07', ': did you mean 7%?'],
    ['tolerance', '20', ': did you mean 20%?'],
    ['tolerance', '140', '.'],
    ['with-node', 'cpu=32,memory=256', ': did you mean cpus=32,memory=256Gi?'],
  ] as const) {
    it(`reject --${option} ${given}, with the likely spelling if there is one`, () => {
      const table = { ...BALANCE_OPTIONS, ...check.options, ...place.options };
      expect(() => parseOptions([`--${option}`, given], table)).to.throw(`not '${given}'${ending}`);
    });
  }
});
