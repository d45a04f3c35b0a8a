import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { addressesOf, readProject } from '../../../../scripts/generate/addresses.ts';
import { projectStamps, stampedFiles } from '../../../../scripts/generate/stamped-files.ts';
import { projectFiles } from '../../../support/release/checkout-copy.ts';

const ROOT = new URL('../../../../', import.meta.url);
const PROJECT = readProject(ROOT);

const read = (path: string) => readFileSync(new URL(path, ROOT), 'utf8');

/** Returns the text of each stamped file, by path, after these changes to package.json. */
function stampedWith(changes: object): ReadonlyMap<string, string> {
  return new Map(
    stampedFiles(ROOT, projectStamps({ ...PROJECT, ...changes })).map(({ path, text }) => [path, text]),
  );
}

describe('stamping the files from package.json', () => {
  it("gives a chart the project's version, and leaves its apiVersion and kubeVersion alone", () => {
    const chart = stampedWith({ version: '1.2.3-rc.1' }).get('helm/pve-cslb-policies/Chart.yaml');
    expect(chart?.split('\n').filter((line) => line.includes('1.2.3'))).to.deep.equal([
      'version: 1.2.3-rc.1',
      'appVersion: 1.2.3-rc.1',
    ]);
  });

  it('leaves the former repository in no file but those that are generated afterwards', () => {
    const { owner, name } = addressesOf(PROJECT);
    const former = new RegExp(`${owner}/(${name}|charts)|${owner}@users`, 'i');
    const stamped = stampedWith({ repository: 'https://github.com/Acme-Labs/Balancer' });
    const naming = projectFiles().filter((path) => former.test(stamped.get(path) ?? read(path)));
    expect(naming).to.have.members(['package.json', 'helm/pve-cslb-operator/README.md']);
  });

  it("writes the image's name in lower case, and keeps the capitals of web addresses", () => {
    const stamped = stampedWith({ repository: 'https://github.com/Acme-Labs/Balancer' });
    expect(stamped.get('helm/pve-cslb-operator/values.yaml')).to.include('repository: acme-labs/balancer\n');
    expect(stamped.get('docs/development/releasing.md')).to.include(
      'REPOSITORY=https://github.com/Acme-Labs/Balancer\n',
    );
  });

  it('rejects a file that has no place for a stamp', () => {
    expect(() => stampedFiles(ROOT, { Dockerfile: [[/(?<=^ARG OWNER=).*/gm, 'x']] })).to.throw(
      'Dockerfile has nothing that matches',
    );
  });

  for (const repository of [
    'acme/balancer',
    'git+https://github.com/acme/balancer',
    'https://github.com/acme/balancer.git',
  ]) {
    it(`rejects the repository ${repository}, and shows the form that it needs`, () => {
      expect(() => stampedWith({ repository })).to.throw('must be written as https://github.com/OWNER/NAME.');
    });
  }
});

describe('package-lock.json', () => {
  it('has the version of package.json', () => {
    const lock = JSON.parse(read('package-lock.json'));
    expect([lock.version, lock.packages[''].version]).to.deep.equal([PROJECT.version, PROJECT.version]);
  });
});
