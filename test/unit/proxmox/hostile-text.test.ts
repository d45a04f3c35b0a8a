// @extended: It is slow.
import { expect } from 'chai';
import { parseBytes } from '../../../src/lib/bytes.ts';
import { parseDuration } from '../../../src/lib/duration.ts';
import type { HttpResponse } from '../../../src/proxmox/client/http-response.ts';
import { errorOf } from '../../../src/proxmox/client/proxmox-error.ts';
import { createRedaction } from '../../../src/proxmox/client/redaction.ts';
import { checkCaCertificates } from '../../../src/proxmox/client/settings.ts';
import { machineVersion } from '../../../src/proxmox/guests/start-requirements.ts';
import { parseVolumeValue, whyNotCopyable } from '../../../src/proxmox/guests/volume-value.ts';
import { vmidOfSid } from '../../../src/proxmox/inventory/ha-rules.ts';
import { parseUpid } from '../../../src/proxmox/responses/upid.ts';
import { failureCause } from '../../../src/proxmox/tasks/failure-cause.ts';
import { diskJobsOf, impactOf, progressOf } from '../../../src/proxmox/tasks/migration-log.ts';
import { targetInLog } from '../../../src/proxmox/tasks/task-log.ts';
import { parseSecretCredentials } from '../../../src/resources/secret-data.ts';

const LENGTH = 4 * 1024 ** 2;

/** Fragments that an attacker would repeat to make parsing slow. */
const REPEATED = [
  '-----BEGIN CERTIFICATE-----',
  '-----BEGIN CERTIFICATE-----\n',
  'ERROR: migration aborted (duration 00:00:01): ',
  "command '",
  "' failed: exit code 1",
  'to node a-',
  'transferred 1.1 GiB of 1.1 ',
  '(/vms, ',
  '/vm-1-',
  'UPID:a-:',
  ' \t',
  '1',
  '/',
  '-',
];

const answer: HttpResponse = {
  endpoint: 'https://pve1:8006',
  method: 'GET',
  path: '/version',
  status: 500,
  reason: '',
  server: 'pve-api-daemon/3.0',
  contentType: undefined,
  date: 0,
  body: '',
};

const READERS: Readonly<Record<string, (text: string) => unknown>> = {
  'a CA': (text) => {
    expect(() => checkCaCertificates(text, 'spec.tls.caRef')).to.throw('is not a PEM certificate');
  },
  'a Secret': (text) => parseSecretCredentials({ username: btoa('x'), password: btoa(text) }, 'Secret'),
  'a line of a task log': (text) => [
    failureCause([text]),
    progressOf([text]),
    diskJobsOf([text, `mirror-scsi0: transferred ${text}`]),
    impactOf([text]),
    targetInLog([text], 'pve1'),
  ],
  'an error page': (text) => errorOf({ ...answer, body: text }, 'root@pam', createRedaction().clean),
  'a word of an answer': (text) => [
    parseUpid(text),
    parseVolumeValue(text),
    whyNotCopyable(text, 100),
    machineVersion(text),
    vmidOfSid(text),
  ],
  'a quantity of a spec': (text) => [parseBytes(text), parseDuration(text)],
};

// The test timeout is enough as a check, because a slow parser takes hours on this input.
describe('four megabytes of hostile text are parsed quickly,', () => {
  for (const [name, read] of Object.entries(READERS)) {
    it(`as ${name}`, () => {
      for (const part of REPEATED) read(part.repeat(LENGTH / part.length));
    });
  }
});
