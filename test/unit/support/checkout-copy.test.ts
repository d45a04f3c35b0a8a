import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { projectFiles } from '../../support/release/checkout-copy.ts';

describe('projectFiles', () => {
  it('lists a source archive without .git, but not its ignored files and linked packages', () => {
    const archive = mkdtempSync(join(tmpdir(), 'cslb-archive-'));
    try {
      writeFileSync(join(archive, '.gitignore'), 'node_modules/\n*.log\n');
      for (const name of ['README.md', 'test.log']) writeFileSync(join(archive, name), '');
      symlinkSync(resolve('node_modules'), join(archive, 'node_modules'));

      expect(projectFiles(archive)).to.deep.equal(['.gitignore', 'README.md']);
    } finally {
      rmSync(archive, { recursive: true });
    }
  });
});
