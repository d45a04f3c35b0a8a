import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { regularExpressionsIn, whySlow } from '../support/source/regular-expressions.ts';

const FOLDERS = ['src', 'simulator'].map((name) => fileURLToPath(new URL(`../../${name}`, import.meta.url)));

/** Expressions that take at least half a minute on some input of one megabyte. */
const SLOW = [
  String.raw`-----BEGIN CERTIFICATE-----[\s\S]*?-----END CERTIFICATE-----`,
  String.raw`\/+$`,
  String.raw`\bcommand '.*' failed`,
  String.raw`(?:^|\/)vm-.*\.qcow2`,
  String.raw`[/:-](?:vm|base)-(\d+)-[^/]*$`,
  String.raw`^(\w+ ?)+$`,
  String.raw`^[^!\s]+@[^!\s]+!`,
];

const LINEAR = [
  String.raw`^command '.*' failed: exit code \d+$`,
  String.raw`(?:^|\/)(?:vm|base)-(\d+)-[^/]+$`,
  String.raw`\((\/[^,()]*), ([^()]+)\)`,
  'custom-.*',
];

describe('regular expressions', () => {
  // Otherwise a crafted Secret, ConfigMap, spec or Proxmox response could stall the operator for all tenants.
  it('take linear time for any text, in all of src and simulator @extended', () => {
    const expressions = FOLDERS.flatMap(regularExpressionsIn);
    expect(expressions.length).to.be.greaterThan(100);
    const slow = expressions.flatMap((expression) => {
      const why = whySlow(expression);
      return why === undefined ? [] : [`${expression.file}: /${expression.source}/: ${why}`];
    });
    expect(slow, 'see the advice at `whySlow`').to.deep.equal([]);
  });

  for (const source of SLOW) {
    it(`are found when they are slow: ${source}`, () => {
      expect(whySlow({ source, flags: '' })).to.be.a('string');
    });
  }

  for (const source of LINEAR) {
    it(`are left alone when they are not: ${source}`, () => {
      expect(whySlow({ source, flags: '' })).to.equal(undefined);
    });
  }
});
