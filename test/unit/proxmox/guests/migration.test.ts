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

describe('a migrate request', () => {
  it('for a running VM asks for an online migration', async () => {
    const upid = fixtureData('9.1/POST_nodes_{node}_qemu_{vmid}_migrate');
    const { answer, posts } = await start(done(upid));

    expect(posts).to.deep.equal([
      { path: '/nodes/pve1/qemu/102/migrate', form: { target: 'pve2', online: 1 } },
    ]);
    expect(answer).to.deep.equal({ kind: 'Accepted', upid, proxmoxTime: DATE });
  });

  it('includes the conntrack state only for a running VM whose source and target both support that', async () => {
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

  it('rounds the bandwidth limit down to KiB per second, but never to zero, which means unlimited', async () => {
    const limits = [];
    for (const bandwidthLimitBytes of [104_857_600, 1_500, 1]) {
      const { posts } = await start(done('none'), { ...VM, bandwidthLimitBytes });
      limits.push(...posts);
    }
    expect(limits.map((post) => post.form.bwlimit)).to.deep.equal([102_400, 1, 1]);
  });

  it('sets with-local-disks for a VM with local disks, but not for a container, which copies them anyway', async () => {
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

  it('for a stopped guest has only the target, even with local disks', async () => {
    const forms = [];
    for (const migration of [VM, CONTAINER]) {
      const { posts } = await start(done('none'), { ...migration, stopped: true, withLocalDisks: true });
      forms.push(...posts.map(({ form }) => form));
    }
    expect(forms).to.deep.equal([{ target: 'pve2' }, { target: 'pve2' }]);
  });

  it('for a running container asks for a restart', async () => {
    const upid = fixtureData('9.1/POST_nodes_{node}_lxc_{vmid}_migrate');
    const { answer, posts } = await start(done(upid), CONTAINER);

    expect(posts).to.deep.equal([
      { path: '/nodes/pve1/lxc/201/migrate', form: { target: 'pve2', restart: 1 } },
    ]);
    expect(answer.kind).to.equal('Accepted');
  });

  it('for an HA guest is Accepted although Proxmox returns a hamigrate task', async () => {
    const upid = fixtureData('9.1/POST_nodes_{node}_qemu_{vmid}_migrate_ha_managed').replace(
      ':100:',
      ':102:',
    );

    expect((await start(done(upid))).answer.kind).to.equal('Accepted');
  });

  it("takes Proxmox's time from the UPID if the response has no date", async () => {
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
    it(`has an Unknown result if Proxmox responds with ${JSON.stringify(data)}`, async () => {
      expect((await start(done(data))).answer.kind).to.equal('Unknown');
    });
  }

  it("passes on a refusal with Proxmox's message, and an unknown outcome as Unknown", async () => {
    const error = new OperatorError('ServerError', 'VM is locked (backup)');

    expect((await start({ kind: 'Refused', error })).answer).to.deep.equal({
      kind: 'Refused',
      message: 'VM is locked (backup)',
    });
    expect((await start({ kind: 'Unknown', error })).answer.kind).to.equal('Unknown');
  });
});
