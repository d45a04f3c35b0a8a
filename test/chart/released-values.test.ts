import { expect } from 'chai';
import { renderChart } from '../support/chart/render-chart.ts';
import { readLastRelease } from '../support/released/release-folder.ts';
import { renderTogether } from '../support/released/render-together.ts';

for (const [chart, recorded] of Object.entries(readLastRelease().values)) {
  describe(`${chart}, with the values of the last release,`, () => {
    const titled = new Map(Object.entries(recorded));

    it('accepts them', async () => {
      const { code, stderr } = await renderTogether(chart, titled);
      expect(code, stderr).to.equal(0);
    });

    it("accepts them with --reuse-values, beside that release's defaults @extended", async () => {
      const { code, stderr } = await renderTogether(chart, titled, recorded.defaults);
      expect(code, stderr).to.equal(0);
    });

    it('rejects others', async () => {
      const values = new Map([...titled, ['nonsense', { nonsense: true }]]);
      const { stderr } = await renderTogether(chart, values);
      expect(stderr).to.match(/^nonsense:\n.*additional properties 'nonsense' not allowed/m);
    });
  });
}

const TOKEN = { tokenId: 'a@pve!b', tokenSecret: 'c' };
const SPEC = { endpoints: ['https://pve1.example:8006'] };

describe('credentials in the values, with certificates that the chart cannot see, @extended', () => {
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
