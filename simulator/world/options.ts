import { isList, type OptionsDocument } from '../scenario/values.ts';

/** The datacenter's options. */
export interface Options {
  all(): OptionsDocument;
  /**
   * Returns a sub-option, or undefined if it is unset. For `crs: ha=static`, `part('crs', 'ha')` is `static`.
   */
  part(option: string, name: string): string | undefined;
  /** Returns the migration limit from `bwlimit` in bytes per second, or 0 for no limit. */
  migrationLimit(): number;
  /** Replaces the options that `changes` names. */
  change(changes: OptionsDocument): void;
}

const KIB = 1024;

export function createOptions(initial: OptionsDocument): Options {
  let options = initial;
  return {
    all: () => options,
    part(option, name) {
      const value = options[option];
      if (typeof value !== 'object' || isList(value)) return undefined;
      const part = value[name];
      if (part === undefined) return undefined;
      return typeof part === 'boolean' ? String(Number(part)) : String(part);
    },
    migrationLimit() {
      const limits = new Map(
        String(options.bwlimit ?? '')
          .split(',')
          .map((each) => each.split('=') as [string, string | undefined]),
      );
      return Number(limits.get('migration') ?? limits.get('default') ?? 0) * KIB;
    },
    change(changes) {
      options = { ...options, ...changes };
    },
  };
}
