import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { expect } from 'chai';
import fc from 'fast-check';
import { oneLine, printableJson } from '../../../../src/lib/text/untrusted-text.ts';

/** Control characters that a terminal or a log viewer would interpret. */
const UNPRINTABLE = /[\p{Cc}\u2028\u2029\u202A-\u202E\u2066-\u2069]/u;

const MODULE = new URL('../../../../src/lib/text/untrusted-text.ts', import.meta.url).href;
/** The heap size that the operator has with the chart's defaults. */
const HEAP = { maxOldGenerationSizeMb: 256 };

describe('foreign text', () => {
  it('becomes one line without terminal control sequences', () => {
    expect(oneLine('web\nReady True\u001b[2J\u202Etxt.exe')).to.equal('web Ready True [2J txt.exe');
    expect(oneLine('Müller — 日本 🦊')).to.equal('Müller — 日本 🦊');
  });

  it('is cleaned in JSON, whatever way it is written there, and nothing else is changed', () => {
    const anyText = fc.string({
      unit: fc.constantFrom('\\', '"', 'n', 'u', '\n', '\u001b', '\u009b', '\u202e', 'é', ' '),
    });
    fc.assert(
      fc.property(fc.array(anyText), fc.boolean(), (texts, escaped) => {
        const json = JSON.stringify({ data: texts }, undefined, 1);
        const written = escaped
          ? json.replace(/[\u0080-\uffff]/g, (c) => `\\u${c.charCodeAt(0).toString(16).padStart(4, '0')}`)
          : json;
        const cleaned = texts.map((text) => text.replace(new RegExp(UNPRINTABLE, 'gu'), ' '));
        expect(JSON.parse(printableJson(written))).to.deep.equal({ data: cleaned });
      }),
    );
  });

  it('of only escapes is cleaned in bounded memory @extended', async () => {
    const repeated = JSON.stringify(['\\n', '\\"', '\\u001b', '\u009b']);
    const clean = `import('${MODULE}').then(({ printableJson }) => {
      for (const part of ${repeated}) printableJson(Buffer.alloc(28 * 1024 ** 2, part).toString());
    })`;
    const [exitCode] = await once(new Worker(clean, { eval: true, resourceLimits: HEAP }), 'exit');
    expect(exitCode).to.equal(0);
  });
});
