import { globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';

const ROOT = new URL('../../../', import.meta.url);

describe('docs/operations/security.md', () => {
  it('is followed by every documented command, which binds its Secret to endpoints and a CA', () => {
    const pages = globSync(['README.md', 'docs/**/*.md', 'helm/*/*.md', 'helm/*/templates/NOTES.txt'], {
      cwd: ROOT,
    });
    const commands = pages.flatMap((page) =>
      readFileSync(new URL(page, ROOT), 'utf8')
        .replaceAll(/ \\\n\s*/g, ' ')
        .match(/kubectl create secret generic .*/g),
    );
    // Secrets for Kubernetes clusters already contain the address.
    const secrets = commands.filter((command) => command && !command.includes('pve-cslb.io/kubernetes'));
    expect(secrets).to.not.be.empty;
    for (const secret of secrets) {
      expect(secret)
        .to.match(/--from-literal endpoints=\S+/)
        .and.to.include('--from-file ca.crt=');
    }
  });
});
