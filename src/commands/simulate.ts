import { writeFile } from 'node:fs/promises';
import type { ScenarioDocument } from '../../simulator/scenario/document.ts';
import { parseScenario } from '../../simulator/scenario/read-document.ts';
import { startSimulator } from '../../simulator/simulator.ts';
import { whenAborted } from '../lib/abort.ts';
import { orInvalidInput, usageError } from '../lib/errors.ts';
import { readLimitedFile } from '../lib/limited-file.ts';
import { YAML_FILE } from '../lib/limited-yaml.ts';
import { manualUrl } from '../lib/manual.ts';
import type { Command } from './command.ts';
import { parseAddress } from './operator/http-server.ts';
import { parseOptions, patternFormat } from './option-table.ts';

const SPEED = {
  name: 'a number above 0 and at most 100000',
  matches: (text: string) => Number(text) > 0 && Number(text) <= 100_000,
};

const OPTIONS = {
  scenario: { value: 'FILE', help: 'the scenario, YAML' },
  listen: {
    value: 'HOST:PORT',
    help:
      'where to serve; default 127.0.0.1:8006, port 0 takes any free one. Where the scenario has listen: perNode, the first ' +
      "node's; the other nodes take the ports after it",
  },
  speed: {
    value: 'N',
    form: SPEED,
    help: "how many times faster than real time it runs; default: the scenario's",
  },
  'ca-out': { value: 'FILE', help: "where to write the cluster's CA certificate; default pve-root-ca.pem" },
  output: {
    value: 'text|json',
    choices: ['text', 'json'],
    form: patternFormat('text or json', /^(text|json)$/),
    help: 'the format of the start-up line',
  },
} as const;

export const simulate: Command = {
  help: {
    usage: [
      'cslb simulate --scenario FILE [--listen HOST:PORT] [--speed N] [--ca-out FILE] [--output text|json]',
    ],
    body: [
      'Serves the simulated Proxmox VE cluster of a scenario over HTTPS, with the real API, until it is ' +
        'stopped with SIGINT or SIGTERM.',
      `The manual has a scenario to start from: ${manualUrl('docs/reference/simulator.md')}`,
      { title: 'Options', options: OPTIONS },
    ],
    examples: ['cslb simulate --scenario scenario.yaml --listen 127.0.0.1:0 --speed 30 --ca-out /tmp/ca.pem'],
  },
  options: OPTIONS,
  async run(args, io) {
    const { values } = parseOptions(args, OPTIONS);
    const { listen: address = '127.0.0.1:8006', output = 'text' } = values;
    const caFile = values['ca-out'] ?? 'pve-root-ca.pem';
    if (values.scenario === undefined) throw usageError('simulate needs --scenario FILE.');
    const { host, port } = parseAddress(address) ?? {};
    if (host === undefined || port === undefined) {
      throw usageError(`--listen must be ADDRESS:PORT such as 127.0.0.1:8006, not '${address}'.`);
    }
    const text = await orInvalidInput(
      readLimitedFile(values.scenario, YAML_FILE),
      (why) => `The scenario ${values.scenario} cannot be read: ${why}.`,
    );
    const document = withLoopbackAddresses(parseScenario(text));
    const scenario = values.speed === undefined ? document : { ...document, speed: Number(values.speed) };
    const stop = io.stopSignal();
    const simulator = await startSimulator({ scenario, host, port }).catch((error: unknown) => {
      if (!(error instanceof Error && 'syscall' in error && error.syscall === 'listen')) throw error;
      throw usageError(`Cannot serve on ${address}: ${error.message}. Choose another --listen.`, error);
    });
    try {
      await orInvalidInput(
        writeFile(caFile, simulator.caCertificate),
        (why) => `The CA certificate cannot be written to ${caFile}: ${why}.`,
      );
      const tokens = scenario.users.flatMap(
        (user) => user.tokens?.map((token) => `${user.name}!${token.id}`) ?? [],
      );
      const { url, urls } = simulator;
      io.stdout.write(
        output === 'json'
          ? `${JSON.stringify({ url, urls, caFile, tokens })}\n`
          : `Serving ${Object.values(urls).join(', ')}, CA certificate in ${caFile}, tokens: ${tokens.join(', ') || 'none'}.\n`,
      );
      await new Promise<void>((resolve) => whenAborted(stop, resolve));
    } finally {
      await simulator.stop();
    }
    return 0;
  },
};

/** Gives each node without `ip` a loopback address, because `init` stores the nodes' addresses and connects to them. */
function withLoopbackAddresses(document: ScenarioDocument): ScenarioDocument {
  const addressOf = (number: number) => `127.0.${number >> 8}.${number & 255}`;
  const nodes = document.nodes.map((node, index) => ({ ...node, ip: node.ip ?? addressOf(index + 1) }));
  return { ...document, nodes };
}
