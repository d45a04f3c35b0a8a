import { expect } from 'chai';
import type { SimulatedSite } from './advice-world.ts';
import { pasteIntoShell } from './node-shell.ts';

/** How long a command in a node's shell takes to return. */
const NODE_COMMAND_MS = 5_000;

/** Somebody who knows nothing but one message. Each method fails if the message does not say what it does. */
export type Reader = ReturnType<typeof readerOf>;

export function readerOf(
  message: string,
  site: Pick<SimulatedSite, 'pass' | 'simulator'> & { readonly clock: Pick<SimulatedSite['clock'], 'now'> },
) {
  /** Returns the first group of what the message says, or else the whole match. */
  function reads(pattern: RegExp): string {
    const [whole, group] = pattern.exec(message) ?? expect.fail(`The message lacks ${pattern}: ${message}`);
    return group ?? whole;
  }

  /** Returns the printed command that has these words. It stands in backticks, or ends the message. */
  function command(words: string): string {
    const printed = [...message.matchAll(/`([^`]+)`|: (kubectl [^`]+)$/g)].map(
      ([, quoted, last]) => quoted ?? last,
    );
    return (
      printed.find((each) => each?.includes(words)) ?? expect.fail(`No command has '${words}': ${message}`)
    );
  }

  return {
    reads,
    command,
    async runsOnNode(words: string): Promise<void> {
      await pasteIntoShell({ simulator: site.simulator(), pass: (ms) => site.pass(ms) }, command(words));
      await site.pass(NODE_COMMAND_MS);
    },
    /** Gives every user and token the privileges that the message says are lacking. */
    grantsPrivileges(): void {
      reads(/credentials lack/);
      const named = [...message.matchAll(/(\w+\.\w+) on (\/[\w/]*)/g)];
      const added = named.map(([, privilege = '', path = '']) => ({
        path,
        privileges: [privilege],
        propagate: true,
      }));
      site.simulator().userConfig.updateAcls((acl) => {
        const inherited = acl.flatMap(({ privileges }) => privileges);
        return [
          ...acl,
          ...added.map((entry) => ({ ...entry, privileges: [...entry.privileges, ...inherited] })),
        ];
      });
    },
    /** Waits until the first time that the message names. */
    async waitsUntilTheTime(): Promise<void> {
      await site.pass(Date.parse(reads(/\d{4}-\d\d-\d\dT[\d:]+Z/)) - site.clock.now());
    },
    /** Waits for an event that the message names, until `hasHappened` sees it in the cluster. */
    async waitsFor(event: RegExp, hasHappened: () => boolean): Promise<void> {
      reads(event);
      expect(await site.pass(3_600_000, hasHappened), `${event} happens`).to.equal(true);
    },
  };
}
