import { writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import mocha from 'mocha';
import { NOTHING } from './counts.ts';
import { skipReasons } from './skip-reasons.ts';

/**
 * A reporter that prints the failures, and with the option `list` every test. At the end it writes the results as JSON to the
 * file that the option `file` names, with the seconds that each test file took. A hook that fails counts as a failed test.
 * It tells the parent process each result at once.
 */
// biome-ignore lint/style/noDefaultExport: mocha takes a reporter only as its module's default export.
export default class CountsReporter {
  /**
   * @param {Mocha.Runner} runner
   * @param {Mocha.MochaOptions} options
   */
  constructor(runner, options) {
    const { Base, Spec } = mocha.reporters;
    const listsTests = options.reporterOptions.list !== undefined;
    const printer = listsTests ? new Spec(runner, options) : new Base(runner, options);
    /** @type {string[]} */
    const skippedIn = [];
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
    runner.on('pending', (test) => skippedIn.push(relative('.', test.file ?? '')));
    runner.once('end', () => {
      if (!listsTests) printer.epilogue();
      const failures = printer.failures.map((test) => `${test.fullTitle()}: ${test.err?.message}`);
      writeFileSync(
        file,
        JSON.stringify({
          ...NOTHING,
          passed: printer.stats.passes,
          failures,
          skipped: printer.stats.pending,
          skippedIn,
          skipReasons: skipReasons(),
          files: [...seconds].map(([name, taken]) => ({ name, seconds: taken })),
        }),
      );
    });
  }
}
