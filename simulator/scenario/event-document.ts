import { type Filled, list, or, record, unfilled, value, type Written } from './field-types.ts';
import { BACKUP_MODE, BOOT_FAULT, HARM_EFFECT, HARM_RULE, USER_ACTION } from './harm-document.ts';
import { ANY_TEXT, FLAG, KERNEL, NAME, OPTIONS, SIZE, TEXT, TIME, VMID } from './values.ts';

/** Injects a fault into the next `times` matching requests. */
const FAULT = record(
  {
    /** A regular expression for the path below `/api2/json`. */
    path: value({ type: 'string', minLength: 1, format: 'regex' }),
    /** The effects are described in `http/faults.ts`. */
    effect: value({
      enum: [
        'loseAnswer',
        'loseRequest',
        'hang',
        'slow',
        'answer',
        'html',
        'truncated',
        'nullData',
        'stringNumbers',
        'endless',
      ],
    }),
  },
  {
    method: value({ enum: ['GET', 'POST', 'PUT', 'DELETE'] }),
    times: or(value({ type: 'integer', minimum: 1 }), 1),
    /** The delay of the `slow` effect, in simulated time. */
    delay: or(TIME, '5s'),
    /** The HTTP status that the `answer` effect returns. */
    status: or(value({ type: 'integer', minimum: 200, maximum: 599 }), 500),
    reason: or(TEXT, 'simulated failure'),
    body: or(ANY_TEXT, ''),
  },
);
export type FaultSpecification = Filled<typeof FAULT>;

const CEPH_CHECK = value({ type: 'string', pattern: '^([A-Z][A-Z0-9_]*|none)$' });
const NODE_TOGGLE = record({ node: NAME, on: FLAG }, {});

const FIELDS = record(
  { at: TIME },
  {
    nodeOffline: NAME,
    nodeOnline: NAME,
    reboot: NAME,
    /** Resets the node with its guests. It boots again by itself. */
    panic: NAME,
    /** Makes the node stay offline after its next reboot, until a `nodeOnline` event. */
    failBoot: NAME,
    installKernel: record({ node: NAME, release: KERNEL }, {}),
    /** Leaves a kernel half installed, until the next `installKernel` event. */
    halfInstallKernel: record({ node: NAME, release: KERNEL }, {}),
    /** Makes the node's own API answer as a standalone host, as it does without corosync. */
    detach: NODE_TOGGLE,
    /** Raises a Ceph health warning, such as `OSD_NEARFULL`. `none` clears the warning. */
    cephWarning: CEPH_CHECK,
    /** Raises a Ceph health error, such as `AUTH_BAD_CAPS`. `none` clears the error. */
    cephError: CEPH_CHECK,
    /** Replaces Ceph's cluster-wide flags, such as `noout`. */
    cephFlags: list(TEXT),
    /** Raises or clears the `AUTH_INSECURE_*` checks of a Ceph whose keys are from before its upgrade. */
    oldCephKeys: FLAG,
    quorum: FLAG,
    maintenance: NODE_TOGGLE,
    /** Delays every response of the node. Forwarded requests time out after 30 s. `0s` removes the delay. */
    slowNode: record({ node: NAME, delay: TIME }, {}),
    /** Stops the node from updating the statistics of itself and its guests. */
    freezeStatistics: NODE_TOGGLE,
    /** Makes one guest or all guests fail to start on the node. */
    failStarts: record({ node: NAME }, { vmid: VMID, reason: TEXT }),
    /** Lets all guests start on the node again. */
    allowStarts: NAME,
    failNextMigration: record(
      { vmid: VMID, exitStatus: TEXT },
      {
        reason: TEXT,
        /**
         * If set, the guest reaches the target node before the migration fails, and is left in this state.
         */
        leaves: value({ enum: ['locked', 'paused', 'stopped'] }),
      },
    ),
    /** Makes every run of the guest's replication jobs fail. Without `error`, it repairs them. */
    failReplication: record({ vmid: VMID }, { error: TEXT }),
    lock: record({ vmid: VMID, lock: TEXT }, {}),
    unlock: VMID,
    /** Starts a vzdump task, which locks the guest while it runs. */
    backup: record({ vmid: VMID, duration: TIME }, { mode: BACKUP_MODE }),
    /** Starts a vzdump task without an ID, which saves one guest after another, each for `duration`. */
    backupJob: record({ node: NAME, duration: TIME }, { guests: list(VMID, 1), mode: BACKUP_MODE }),
    /** Runs the task of the datacenter's Bulk Shutdown on the node. It stops no guest. */
    bulkShutdown: record({ node: NAME, duration: TIME }, {}),
    /** Runs the node's Bulk Migrate for all of its guests. */
    migrateAll: record({ node: NAME, target: NAME }, {}),
    /** Runs the datacenter's Bulk Migrate on the node. The guests may be on any node. */
    bulkMigrate: record({ node: NAME, guests: list(VMID, 1), target: NAME }, {}),
    /** Starts a snapshot task, which locks the guest, and keeps a VM's QEMU from answering. */
    snapshot: record({ vmid: VMID, duration: TIME }, {}),
    user: record({ vmid: VMID, action: USER_ACTION }, {}),
    /** Adds a rule that harms guests some time after a migration or a start. */
    harm: unfilled(HARM_RULE),
    /** Harms a running guest at once. */
    harmGuest: record({ vmid: VMID, effect: HARM_EFFECT }, {}),
    /** Removes all rules that harm guests. */
    endHarm: value({ const: true }),
    bootFault: unfilled(BOOT_FAULT),
    /** Ends the node's `bootFault` and `failStarts`. */
    repairNode: NAME,
    demand: record(
      { vmid: VMID },
      { cpu: value({ type: 'number', minimum: 0, maximum: 8192 }), memory: SIZE },
    ),
    /** Sets the guest's HA state. */
    haServiceState: record({ vmid: VMID, state: TEXT }, {}),
    /** Disarms HA and freezes or ignores its resources (PVE 9.2). `off` arms it again. */
    disarmHa: value({ enum: ['freeze', 'ignore', 'off'] }),
    /** Changes some datacenter options. */
    options: OPTIONS,
    revokeToken: TEXT,
    /** Makes every ticket issued so far invalid. */
    expireTickets: value({ const: true }),
    disableUser: TEXT,
    enableUser: TEXT,
    closeListener: NAME,
    openListener: NAME,
    fault: FAULT,
  },
);

/** A scheduled scenario event. It consists of the time `at` and exactly one action field. */
export const EVENT = { ...FIELDS, schema: { ...FIELDS.schema, minProperties: 2, maxProperties: 2 } };
export type EventDocument = Written<typeof EVENT>;
export type ScenarioEvent = Filled<typeof EVENT>;
export type StateAfterFailure = NonNullable<NonNullable<ScenarioEvent['failNextMigration']>['leaves']>;
