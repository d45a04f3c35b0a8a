import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { changedReleases, seal } from '../../../../scripts/release/record/digests.ts';

describe('the recording of a release', () => {
  let releases: string;
  const write = (file: string, text: string) => writeFileSync(join(releases, file), text);

  beforeEach(() => {
    releases = mkdtempSync(join(tmpdir(), 'released-'));
    write('digests.json', '{}');
    mkdirSync(join(releases, 'first', 'files'), { recursive: true });
    write('first/crds.json', '[]');
    write('first/files/a.yaml', 'a');
    seal(releases, 'first');
  });

  afterEach(() => rmSync(releases, { recursive: true }));

  it('is final, and others may follow', () => {
    mkdirSync(join(releases, 'second'));
    const unsealed = changedReleases(releases);
    seal(releases, 'second');

    expect(unsealed).to.deep.equal(['second']);
    expect(changedReleases(releases)).to.deep.equal([]);
  });

  const changes: Readonly<Record<string, () => void>> = {
    'a changed file': () => write('first/files/a.yaml', 'b'),
    'one more file': () => write('first/values.json', '{}'),
    'a file that is gone': () => rmSync(join(releases, 'first/crds.json')),
    'a file with another name': () =>
      renameSync(join(releases, 'first/files/a.yaml'), join(releases, 'first/files/b.yaml')),
    'no folder any more': () => rmSync(join(releases, 'first'), { recursive: true }),
  };
  for (const [what, change] of Object.entries(changes)) {
    it(`is rejected with ${what}`, () => {
      change();
      expect(changedReleases(releases)).to.deep.equal(['first']);
    });
  }
});
