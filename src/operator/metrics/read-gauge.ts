import { Gauge, type Registry } from 'prom-client';
import { objectKey } from '../../kubernetes/client/kubernetes-object.ts';
import type { Clock } from '../../lib/clock.ts';

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  /** The value, or undefined if it is unknown, in which case the series is omitted. */
  readonly value: number | undefined;
}

/** A gauge that is computed at each scrape, so it is never stale and leaves no orphaned series. */
export interface ReadGauge<Source extends readonly unknown[] = []> {
  readonly help: string;
  readonly labels?: readonly string[];
  /** Returns the value, or one sample per combination of labels. */
  readonly read: (...source: Source) => number | undefined | readonly Sample[];
}

/** Gauges by name. */
export type ReadGauges<Source extends readonly unknown[] = []> = Readonly<Record<string, ReadGauge<Source>>>;

/** Gauges computed from each object's status, and labelled with the object's namespace and name. */
export type StatusGauges<Status> = ReadGauges<[status: Status, clock: Clock, key: string]>;

interface ObjectWithStatus<Status> {
  readonly metadata: { readonly namespace: string; readonly name: string };
  readonly status?: Status;
}

export function registerGauges(registry: Registry, gauges: ReadGauges): void {
  for (const [name, { help, labels = [], read }] of Object.entries(gauges)) {
    new Gauge({
      name,
      help,
      labelNames: [...labels],
      registers: [registry],
      collect() {
        this.reset();
        for (const { labels, value } of samplesOf(read())) if (value !== undefined) this.set(labels, value);
      },
    });
  }
}

export function registerStatusGauges<Status extends object>(
  registry: Registry,
  kind: 'policy' | 'cluster' | 'maintenance',
  objects: () => readonly ObjectWithStatus<Status>[],
  clock: Clock,
  gauges: StatusGauges<Status>,
): void {
  for (const [gauge, { help, labels = [], read }] of Object.entries(gauges)) {
    const readAll = () =>
      // The cast of `{}` is safe, because every field of a status is optional.
      objects().flatMap(({ metadata: { namespace, name }, status = {} as Status }) =>
        samplesOf(read(status, clock, objectKey({ metadata: { namespace, name } }))).map(
          ({ labels, value }) => ({
            labels: { namespace, [kind]: name, ...labels },
            value,
          }),
        ),
      );
    registerGauges(registry, {
      [gauge]: { help, labels: ['namespace', kind, ...labels], read: readAll },
    });
  }
}

function samplesOf(reading: ReturnType<ReadGauge['read']>): readonly Sample[] {
  return typeof reading === 'object' ? reading : [{ labels: {}, value: reading }];
}
