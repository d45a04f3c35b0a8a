// @extended: It starts the operator's process.

import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { builtMain } from '../support/commands/built-program.ts';
import { checkoutProgram } from '../support/commands/cslb-program.ts';
import { parseSamples } from '../support/commands/scrape.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import { waitFor } from '../support/processes/wait-for.ts';

/** The operator computes a digest of each connection, so this module is a bug in the reconcile of a PveCluster. */
const BROKEN_DIGESTS = `import { Hash } from 'node:crypto';
Hash.prototype.digest = () => { throw new TypeError('A planted bug'); };`;

describe("a bug in the operator's process", () => {
  let lab: Lab;
  // The lab ends with an error if the operator has logged a bug.
  afterEach(() => rejects(lab.close(), /A planted bug/));

  it('is logged, and raises the counter behind the alert PveCslbPanic', async () => {
    const main = await builtMain();
    const nodeFlags = ['--import', `data:text/javascript,${encodeURIComponent(BROKEN_DIGESTS)}`];
    lab = await openLab('bug', { program: (files) => checkoutProgram(files, nodeFlags, main) });
    await lab.addCluster('lab', skewedCluster('lab'));
    const operator = lab.startOperator(['--metrics-address', '127.0.0.1:0']);
    await waitFor('the bug is logged', operator.output, (output) => output.includes('A planted bug'));
    const response = await fetch(`http://127.0.0.1:${operator.portOf('/metrics')}/metrics`);
    const samples = parseSamples(await response.text());
    expect(samples.get('controller_runtime_reconcile_panics_total{controller="pvecluster"}')).to.be.above(0);
  });
});
