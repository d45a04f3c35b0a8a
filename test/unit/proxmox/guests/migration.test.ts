import { expect } from 'chai';
import { OperatorError } from '../../../../src/lib/errors.ts';
import type { WriteOutcome } from '../../../../src/proxmox/client/client.ts';
import { type MigrationRequest, startMigration } from '../../../../src/proxmox/guests/migration.ts';
import type { Query } from '../../../../src/proxmox/responses/reader.ts';
import { fixtureData } from '../../../support/proxmox-api/proxmox-fixture.ts';

const signal = new AbortController().signal;
const VM = { vmid: 102, type: 'qemu', node: 'pve1', target: 'pve2' } as const;
const CONTAINER = { vmid: 201, type: 'lxc', node: 'pve1', target: 'pve2' } as const;
const CAPABILITIES = '9.1/GET_nodes_{node}_capabilities_qemu_migration';
const DATE = Date.UTC(2025, 10, 22, 12);

function done(data: unknown, { date }: { date: number | undefined } = { date: DATE }): WriteOutcome {
  const body = JSON.stringify({ data });
  const response = {
    endpoint: 'https://pve1.example:8006',
    method: 'POST',
    path: '/',
    status: 200,
    reason: 'OK',
    server: 'pve-api-daemon/3.0',
    contentType: 'application/json;charset=UTF-8',
    date,
    body,
  } as const;
  return { kind: 'Done', response };
}

/** @param capable The nodes that can migrate conntrack state. */
async function start(
  outcome: WriteOutcome,
  migration: MigrationRequest = VM,
  capable: readonly string[] = [],
) {
  const posts: { readonly path: string; readonly form: Query }[] = [];
  const answer = await startMigration(
    {
      async get(path) {
        const node = /^\/nodes\/([^/]+)\/capabilities\/qemu\/migration$/.exec(path)?.[1] ?? '';
        if (!capable.includes(node)) throw new OperatorError('NotImplemented', 'no such path');
        return { data: fixtureData(CAPABILITIES), proxmoxTime: DATE };
      },
      async post(path, form) {
        posts.push({ path, form });
        return outcome;
      },
    },
    migration,
    signal,
    () => true,
  );
  return { answer, posts };
}

describe('migration', () => {
  it('of a VM is asked for online', async () => {
    const upid = fixtureData('9.1/POST_nodes_{node}_qemu_{vmid}_migrate');
    const { answer, posts } = await start(done(upid));

    expect(posts).to.deep.equal([
      { path: '/nodes/pve1/qemu/102/migrate', form: { target: 'pve2', online: 1 } },
    ]);
    expect(answer).to.deep.equal({ kind: 'Accepted', upid, proxmoxTime: DATE });
  });

  it('of a running VM takes its connections along if both nodes can', async () => {
    const sent = [];
    for (const [migration, capable] of [
      [VM, ['pve1', 'pve2']],
      [VM, ['pve1']],
      [VM, ['pve2']],
      [{ ...VM, stopped: true }, ['pve1', 'pve2']],
      [CONTAINER, ['pve1', 'pve2']],
    ] as const) {
      const { posts } = await start(done('none'), migration, capable);
      sent.push(...posts.map(({ form }) => form['with-conntrack-state']));
    }
    expect(sent).to.deep.equal([1, undefined, undefined, undefined, undefined]);
  });

  it('is limited in KiB a second, rounded down, and never to no limit at all', async () => {
    const limits = [];
    for (const bandwidthLimitBytes of [104_857_600, 1_500, 1]) {
      const { posts } = await start(done('none'), { ...VM, bandwidthLimitBytes });
      limits.push(...posts);
    }
    expect(limits.map((post) => post.form.bwlimit)).to.deep.equal([102_400, 1, 1]);
  });

  it('copies local disks if it is to, which containers do by themselves', async () => {
    const forms = [];
    for (const migration of [VM, CONTAINER]) {
      const { posts } = await start(done('none'), { ...migration, withLocalDisks: true });
      forms.push(...posts.map(({ form }) => form));
    }
    expect(forms).to.deep.equal([
      { target: 'pve2', online: 1, 'with-local-disks': 1 },
      { target: 'pve2', restart: 1 },
    ]);
  });

  it('of a guest that does not run is asked for as it is, disks included', async () => {
    const forms = [];
    for (const migration of [VM, CONTAINER]) {
      const { posts } = await start(done('none'), { ...migration, stopped: true, withLocalDisks: true });
      forms.push(...posts.map(({ form }) => form));
    }
    expect(forms).to.deep.equal([{ target: 'pve2' }, { target: 'pve2' }]);
  });

  it('of a container is asked for with a restart', async () => {
    const upid = fixtureData('9.1/POST_nodes_{node}_lxc_{vmid}_migrate');
    const { answer, posts } = await start(done(upid), CONTAINER);

    expect(posts).to.deep.equal([
      { path: '/nodes/pve1/lxc/201/migrate', form: { target: 'pve2', restart: 1 } },
    ]);
    expect(answer.kind).to.equal('Accepted');
  });

  it('of an HA-managed guest is accepted as a request to HA', async () => {
    const upid = fixtureData('9.1/POST_nodes_{node}_qemu_{vmid}_migrate_ha_managed').replace(
      ':100:',
      ':102:',
    );

    expect((await start(done(upid))).answer.kind).to.equal('Accepted');
  });

  it('takes the time of its task if the response has none', async () => {
    const upid = fixtureData('9.1/POST_nodes_{node}_qemu_{vmid}_migrate');
    const { answer } = await start(done(upid, { date: undefined }));

    expect(answer).to.deep.include({ kind: 'Accepted', proxmoxTime: 0x6921a596 * 1_000 });
  });

  const upid = 'UPID:pve1:000956CC:0AD0BE16:6921A596:qmigrate:102:balancer@pve!operator:';
  const strange: readonly unknown[] = [
    null,
    {},
    '',
    'UPID:garbage',
    upid.replace(':102:', ':103:'),
    upid.replace('qmigrate', 'qmstart'),
    upid.replace('qmigrate', 'vzmigrate'),
    upid.replace('UPID:pve1', 'UPID:pve3'),
  ];
  for (const data of strange) {
    it(`answered with ${JSON.stringify(data)} is unknown`, async () => {
      expect((await start(done(data))).answer.kind).to.equal('Unknown');
    });
  }

  it('hands on a refusal and an unknown outcome with their words', async () => {
    const error = new OperatorError('ServerError', 'VM is locked (backup)');

    expect((await start({ kind: 'Refused', error })).answer).to.deep.equal({
      kind: 'Refused',
      message: 'VM is locked (backup)',
    });
    expect((await start({ kind: 'Unknown', error })).answer.kind).to.equal('Unknown');
  });
});
