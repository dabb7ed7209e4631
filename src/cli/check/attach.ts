/**
 * `--attach`, `--allow` and `--pids`: checks a cluster that the user operates. Only faults that the user allows by name
 * are carried out.
 */

import { hideSecrets } from '../../base/core/index.ts';
import { type Endpoint, parseEndpoints, type System, splitAddresses, systems } from '../../clusters/adapters/index.ts';
import { type Attachment, attachableFaults } from '../../clusters/suites/index.ts';
import type { Fault, FaultAction, FaultKind, Scenario } from '../../verdicts/scenario/index.ts';
import { type Arguments, suggestion, usageError } from '../shell/arguments.ts';
import { fileText } from '../shell/file-text.ts';
import { tlsOptions, tlsSettings } from '../shell/tls-options.ts';
import type { Io, Option } from '../shell/verb.ts';

const startsOurs = ['nodes', 'keep', 'links', 'runs', 'parallel', 'campaign', 'history'];

export const attachOptions: readonly Option[] = [
  {
    name: 'attach',
    kind: 'text',
    value: 'ADDRESSES',
    summary: 'test a running cluster: the address of each node, joined by commas; it is neither started nor stopped',
    excludes: startsOurs,
  },
  {
    name: 'allow',
    kind: 'text',
    value: 'FAULTS',
    summary: `faults that are allowed in a running cluster: ${attachableFaults.join(', ')}; default: none`,
    excludes: startsOurs,
  },
  {
    name: 'pids',
    kind: 'text',
    value: 'n1=PID,...',
    summary: 'process ids of the running nodes on this machine, for pause and kill',
    excludes: startsOurs,
  },
  ...tlsOptions.map((option) => ({ ...option, excludes: startsOurs })),
];

const parts = (text: string | undefined): string[] =>
  (text ?? '')
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');

function allowed(args: Arguments): FaultKind[] {
  return parts(args.text('allow')).map((name) => {
    const kind = attachableFaults.find((known) => known === name);
    if (kind !== undefined) return kind;
    throw usageError(`--allow ${JSON.stringify(name)}: it cannot be done to a running cluster; ${suggestion(name, attachableFaults)}`, {
      name,
    });
  });
}

function pidsOf(args: Arguments): Map<string, number> {
  const pids = new Map<string, number>();
  for (const part of parts(args.text('pids'))) {
    const match = /^([\w.-]+)=(\d+)$/.exec(part);
    const [, node = '', pid = ''] = match ?? [];
    if (match === null || Number(pid) < 2)
      throw usageError(`--pids takes NODE=PID, joined by commas, not ${JSON.stringify(part)}`, { part });
    if (pids.has(node)) throw usageError(`--pids names ${node} twice`, { node });
    pids.set(node, Number(pid));
  }
  return pids;
}

/** undefined without --attach. Throws LC_USAGE. */
export function attachmentOf(system: System, args: Arguments, environment: Io['environment']): Attachment | undefined {
  const text = args.text('attach');
  if (text === undefined) {
    const [lost] = attachOptions.map(({ name }) => name).filter((name) => args.has(name));
    if (lost !== undefined) throw usageError(`--${lost} is about a cluster that runs already: say --attach ADDRESSES too`);
    return undefined;
  }
  const builtIn = Object.values(systems).includes(system) ? system.name : undefined;
  const endpoints = parseEndpoints(text, { system: builtIn, environment, tls: tlsSettings(args), textOf: fileText });
  return { endpoints, allow: allowed(args), pids: pidsOf(args) };
}

/** The options that attach to the same cluster again, without secrets. */
export function rerunOptions(
  system: string,
  args: Arguments,
  endpoints: readonly Endpoint[],
): { readonly [name: string]: string | boolean | undefined } {
  const needsAddresses = endpoints.some(({ tls, database, service }) => (tls ?? database ?? service) !== undefined);
  const given = args.text('attach') ?? '';
  // A login from the environment needs no place in the command.
  const loginOf = (user: string | undefined): string => (user !== undefined && given.includes('@') ? '@' : '');
  const addresses = needsAddresses
    ? splitAddresses(given, system)
    : endpoints.map(({ host, port, user }) => `${loginOf(user)}${host.includes(':') ? `[${host}]` : host}:${port}`);
  return {
    ...Object.fromEntries(attachOptions.map(({ name, kind }) => [name, kind === 'flag' ? args.has(name) : args.text(name)])),
    attach: addresses.map((address) => hideSecrets(address, { kind: 'url' })).join(','),
  };
}

const actions: { readonly [kind: string]: FaultAction } = {
  delay: { fault: 'delay', minMs: 30, maxMs: 80 },
  loss: { fault: 'loss', rate: 0.2 },
  pause: { fault: 'pause', node: 'leader' },
  kill: { fault: 'kill', node: 'leader' },
};

/**
 * The scenario if none is named: the workload of the default scenario, and the allowed faults one after another. A
 * killed process is not restarted.
 */
export function calmScenario(scenario: Scenario, allow: readonly FaultKind[]): Scenario {
  const durationMs = scenario.durationMs ?? 0;
  const each = (0.8 * durationMs) / Math.max(1, allow.length);
  const faults = attachableFaults
    .filter((kind) => allow.includes(kind))
    .map((kind, i): Fault => {
      const atMs = Math.round(0.1 * durationMs + i * each);
      return { ...(actions[kind] as FaultAction), atMs, ...(kind === 'kill' ? {} : { forMs: Math.max(1, Math.round(0.6 * each)) }) };
    });
  const about = allow.length === 0 ? 'No faults: clients of a running cluster.' : `Clients of a running cluster, and ${allow.join(', ')}.`;
  return { ...scenario, name: `${scenario.target}-attached`, about, faults };
}
