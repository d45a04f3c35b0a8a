import { existsSync, globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';

const ROOT = new URL('../../../', import.meta.url);
const PAGE = readFileSync(new URL('docs/operations/security.md', ROOT), 'utf8');

/** The rows of all tables, without the titles. */
const CLAIMS = PAGE.split('\n').filter((line) => /^\| (?!---|Who \||They )/.test(line));

describe('docs/operations/security.md', () => {
  it('names a test behind each claim', () => {
    expect(CLAIMS.length).to.be.greaterThan(15);
    for (const claim of CLAIMS) {
      const [, file = '', title = ''] = /\| `([^`]+)`: ([^|]+) \|$/.exec(claim) ?? [];
      const path = new URL(`test/${file}`, ROOT);
      expect(file !== '' && existsSync(path), claim).to.equal(true);
      const titles = readFileSync(path, 'utf8').matchAll(/(?:it\(['`]|^title: )(.*)/gm);
      expect(
        [...titles].some(({ 1: known = '' }) => known.startsWith(title)),
        claim,
      ).to.equal(true);
    }
  });

  it('is right that every documented Secret says where it may go', () => {
    const pages = globSync(['README.md', 'docs/**/*.md', 'helm/*/*.md', 'helm/*/templates/NOTES.txt'], {
      cwd: ROOT,
    });
    const commands = pages.flatMap((page) =>
      readFileSync(new URL(page, ROOT), 'utf8')
        .replaceAll(/ \\\n\s*/g, ' ')
        .match(/kubectl create secret .*/g),
    );
    // Those for Kubernetes clusters hold the address itself.
    const secrets = commands.filter((command) => command && !command.includes('pve-cslb.io/kubernetes'));
    expect(secrets).to.have.length(3);
    for (const secret of secrets) {
      expect(secret)
        .to.match(/--from-literal endpoints=\S+/)
        .and.to.include('--from-file ca.crt=');
    }
  });
});
