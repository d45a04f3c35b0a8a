import { PassThrough } from 'node:stream';
import { expect } from 'chai';
import { messageOf } from '../../../../src/lib/errors.ts';
import { readBody } from '../../../../src/proxmox/client/transport.ts';
import { openWriteAccount } from '../../../../src/proxmox/responses/memory-budget.ts';

describe('reading a response body', () => {
  it('joins a character that is split between two chunks', async () => {
    const stream = new PassThrough();
    const bytes = Buffer.from('"ü"');

    const body = readBody(stream, () => 200, openWriteAccount());
    stream.write(bytes.subarray(0, 2));
    stream.end(bytes.subarray(2));

    expect(await body).to.equal('"ü"');
  });

  it('fails if the stream closes early without an error', async () => {
    const stream = new PassThrough();

    const body = readBody(stream, () => 200, openWriteAccount());
    stream.write('{"data":', () => stream.destroy());

    expect(await body.catch(messageOf)).to.equal('the stream closed before its end');
  });
});
