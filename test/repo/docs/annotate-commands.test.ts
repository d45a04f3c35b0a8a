import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';

const ROOT = new URL('../../../', import.meta.url);

describe('the documented commands that set an annotation', () => {
  it('name a field manager whose fields Flux keeps', () => {
    const commands = globSync(['README.md', '{docs,examples,helm}/**/*.{md,txt}'], {
      cwd: fileURLToPath(ROOT),
    }).flatMap(
      (page) => readFileSync(new URL(page, ROOT), 'utf8').match(/kubectl annotate [^`\n]*=.*/g) ?? [],
    );
    expect(commands).to.not.be.empty;
    expect(commands.filter((command) => !command.includes('--field-manager cslb'))).to.deep.equal([]);
  });
});
