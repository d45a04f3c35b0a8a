import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';

/**
 * Recorded requests to Proxmox's HA manager and their outcomes (test/fixtures/proxmox/README.md). HA_VERDICTS
 * selects another file.
 */
const FILE = process.env.HA_VERDICTS ?? 'test/fixtures/proxmox/ha-verdicts.jsonl.gz';

export interface HaRecording {
  readonly nodes: Readonly<Record<string, 'online' | 'offline' | 'maintenance'>>;
  /** The guests by service ID, such as `vm:100` or `ct:200`. */
  readonly guests: Readonly<Record<string, HaRecordedGuest>>;
  /** The rules as GET /cluster/ha/rules lists them. */
  readonly rules: readonly HaRecordedRule[];
  /** The outcomes by service ID and target, such as `vm:100 pve2`. */
  readonly requests: Readonly<Record<string, HaVerdict>>;
}

export interface HaRecordedGuest {
  readonly node: string;
  readonly failback?: 0 | 1;
  /** The configured state. */
  readonly state?: 'started' | 'stopped' | 'disabled' | 'ignored';
}

export interface HaRecordedRule {
  readonly rule: string;
  readonly type: 'node-affinity' | 'resource-affinity';
  readonly resources: string;
  readonly nodes?: string;
  readonly strict?: 0 | 1;
  readonly affinity?: 'positive' | 'negative';
  readonly disable?: 0 | 1;
  readonly errors?: Readonly<Record<string, readonly string[]>>;
}

export interface HaVerdict {
  /**
   * `undone`: HA moved the guest or a companion away again. `others-follow`: HA then moved only other guests.
   */
  readonly verdict: 'stays' | 'refused' | 'undone' | 'others-follow';
  /** All guests that moved, if there was more than one. */
  readonly moved?: readonly string[];
  /** HA's subsequent moves, such as `vm:102:pve4>pve2`. */
  readonly afterwards?: readonly string[];
}

export function readHaRecordings(): readonly HaRecording[] {
  const bytes = readFileSync(FILE);
  const text = (FILE.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString();
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line));
}

export function splitRequest(request: string): { readonly sid: string; readonly target: string } {
  const [sid = '', target = ''] = request.split(' ');
  return { sid, target };
}

export function vmidOf(sid: string): number {
  return Number(sid.slice(3));
}
