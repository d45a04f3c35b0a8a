import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { debianChangelog } from '../../../../scripts/build/debian-changelog.ts';
import { sectionOf } from '../../../../scripts/release/changelog.ts';

const TEXT = `# Changelog

## [Unreleased]

## [0.2.0] - 2026-12-24

### Added

- Something.

## [0.1.0] - 2026-12-01

First.
`;

const read = (path: string) => readFileSync(new URL(`../../../../${path}`, import.meta.url), 'utf8');
const NOTES = sectionOf(read('CHANGELOG.md'), JSON.parse(read('package.json')).version) ?? '';

describe('the changelog', () => {
  it('has a section for each version, which is the text of its release', () => {
    expect(sectionOf(TEXT, '0.2.0')).to.equal('### Added\n\n- Something.');
    expect(sectionOf(TEXT, '0.1.0')).to.equal('First.');
  });

  it('says nothing of a version without section or without text', () => {
    expect(sectionOf(TEXT, '0.3.0')).to.equal(undefined);
    expect(sectionOf(TEXT, '0.1')).to.equal(undefined);
    expect(sectionOf(TEXT, 'Unreleased')).to.equal(undefined);
  });

  it('reports the version in package.json', () => {
    expect(NOTES).to.match(/^### (Added|Changed|Fixed)$/m);
  });

  it("keeps that version's section under 600 words, because it is the text of the release", () => {
    expect(NOTES.split(/\s+/).filter((word) => /\w/.test(word))).to.have.length.below(600);
  });

  it('keeps the headings to which the charts and the manual of 0.1.0 link', () => {
    expect(read('CHANGELOG.md'))
      .to.match(/^#+ Upgrade steps$/m)
      .and.match(/^#+ Before a rollback$/m);
  });

  it("gives Debian's changelog an item for each version, also for a section without a list", () => {
    const markdown = TEXT.replace('## [Unreleased]\n', '');
    const text = debianChangelog(markdown, { version: '0.2.0', maintainer: 'Us', builtAt: new Date(0) });
    expect(text.match(/^cslb \S+|^ {2}\* .*/gm)).to.deep.equal([
      'cslb (0.2.0)',
      '  * Something.',
      'cslb (0.1.0)',
      '  * First.',
    ]);
  });
});
