import { expect } from 'chai';
import { indexBy } from '../../src/lib/collections.ts';
import { renderChart } from '../support/chart/render-chart.ts';
import { readReleases } from '../support/released/release-folder.ts';
import { renderTogether } from '../support/released/render-together.ts';

const OPERATOR = 'pve-cslb-operator';
const RELEASES = readReleases();

for (const chart of [OPERATOR, 'pve-cslb-policies']) {
  describe(`${chart}, with the values of every release,`, () => {
    const recorded = new Map(
      RELEASES.flatMap(({ name, values }) =>
        Object.entries(values[chart] ?? {}).map(([title, each]): [string, object] => [
          `${name} ${title}`,
          each,
        ]),
      ),
    );
    // Most values are the same in several releases.
    const distinct = new Map(indexBy([...recorded], ([, values]) => JSON.stringify(values)).values());

    it('accepts them', async () => {
      const { code, stderr } = await renderTogether(chart, distinct);
      expect(code, stderr).to.equal(0);
    });

    for (const [title, defaults] of recorded) {
      if (!title.endsWith(' defaults')) continue;
      it(`accepts them with --reuse-values, beside the ${title}${title.startsWith('7f9d7f4') ? '' : ' @extended'}`, async () => {
        const { code, stderr } = await renderTogether(chart, distinct, defaults);
        expect(code, stderr).to.equal(0);
      });
    }

    it('rejects others', async () => {
      const values = new Map([...distinct, ['nonsense', { nonsense: true }]]);
      const { stderr } = await renderTogether(chart, values);
      expect(stderr).to.match(/^nonsense:\n.*additional properties 'nonsense' not allowed/m);
    });
  });
}

it('`helm upgrade --reuse-values` renders the same, although the old values lack what is new', async () => {
  const defaults = RELEASES.find(({ name }) => name === '0ecce1a')?.values[OPERATOR]?.defaults;
  // The default image is named after the repository's owner, who may have changed.
  const values = new Map([['image', { image: { registry: 'registry.example', repository: OPERATOR } }]]);
  expect(defaults).not.to.have.nested.property('metrics.detailed');
  const reused = await renderTogether(OPERATOR, values, defaults);
  expect(reused.stdout).to.equal((await renderTogether(OPERATOR, values)).stdout);
});

const TOKEN = { tokenId: 'a@pve!b', tokenSecret: 'c' };
const SPEC = { endpoints: ['https://pve1.example:8006'] };

describe('credentials in the values, with certificates that the chart cannot see,', () => {
  for (const [what, cluster] of [
    ['a CA in another object', { ca: { existingConfigMap: 'lab-ca' } }],
    ['no verification', { spec: { ...SPEC, tls: { insecureSkipVerify: true } } }],
  ] as const) {
    it(`are bound to the endpoints alone: ${what}`, async () => {
      const values = { clusters: { lab: { credentials: TOKEN, spec: SPEC, ...cluster } } };
      const objects = await renderChart({ chart: 'pve-cslb-policies', values });
      const secret = objects.find(({ kind }) => kind === 'Secret');
      expect(secret?.data).to.have.all.keys('tokenId', 'tokenSecret', 'endpoints');
    });
  }
});
