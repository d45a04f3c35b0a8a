import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import mocha from 'mocha';

/**
 * Mocha's spec reporter, which at the end also writes the results as JSON to the file that the reporter
 * option `file` names, with the seconds that each test file took. A hook that fails counts as a failed test.
 * It tells the parent process each result at once.
 */
// biome-ignore lint/style/noDefaultExport: mocha takes a reporter only as its module's default export.
export default class CountsReporter extends mocha.reporters.Spec {
  /**
   * @param {Mocha.Runner} runner
   * @param {Mocha.MochaOptions} options
   */
  constructor(runner, options) {
    super(runner, options);
    /** @type {string} */
    const file = options.reporterOptions.file;
    /** @type {Map<string, number>} */
    const seconds = new Map();
    let startedAt = 0;
    runner.on('suite', (suite) => {
      if (suite.parent?.root) startedAt = performance.now();
    });
    runner.on('suite end', (suite) => {
      if (!suite.parent?.root) return;
      const name = relative('.', suite.file ?? '');
      seconds.set(name, (seconds.get(name) ?? 0) + (performance.now() - startedAt) / 1000);
    });
    runner.on('pass', (test) => process.send?.({ title: test.fullTitle(), hasPassed: true }));
    runner.on('fail', (test) => process.send?.({ title: test.fullTitle(), hasPassed: false }));
    runner.once('end', () => {
      const failures = this.failures.map((test) => `${test.fullTitle()}: ${test.err?.message}`);
      writeFileSync(
        file,
        JSON.stringify({
          passed: this.stats.passes,
          failures,
          skipped: this.stats.pending,
          files: [...seconds].map(([name, taken]) => ({ name, seconds: taken })),
        }),
      );
    });
  }
}
