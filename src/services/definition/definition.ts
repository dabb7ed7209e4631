/** A program as its user describes it: a file's default export, or an argument in a test. */

import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { types } from 'node:util';
import type { FieldTable, OptionFields } from '../../base/core/index.ts';
import type { FaultKind } from '../../verdicts/scenario/index.ts';
import { databaseNames } from '../stores/index.ts';
import type { Copy } from './copy.ts';
import type { DatabaseAddresses } from './databases/addresses.ts';
import { type DatabaseName, type EngineChoice, isEngineChoice } from './databases/kinds.ts';
import { type ClusterLayout, hostNamesOf, type ReplicasDefinition } from './databases/layout.ts';
import { checkedClusters } from './databases/replicas.ts';
import { checkServers, needsCreations, type ServersDefinition } from './databases/servers.ts';
import {
  checkDefinitionFields,
  checkEnv,
  checkedHosts,
  checkedInstances,
  checkedStart,
  type Instance,
  type NamedService,
  refuseDefinition as refuse,
} from './deployment.ts';
import { checkedFaults, defaultKeyValueFaults, isGeneralFault, type ProgramFault } from './faults.ts';
import type { CheckedHost, HostStub } from './hosts.ts';
import { checkedMailHosts, type MailHost } from './mail.ts';
import type { OperationsDefinition } from './operations.ts';
import { checkedSetup, emptySetup, type Setup, type SetupStep, type SingleSetup, singleSetupOf } from './setup.ts';
import { START_FIELDS, type StartCommand, type StartFields } from './start-fields.ts';

/** Where a node of the program is reached by the others and by clients. */
export interface NodeAddress {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly url: string;
  /** The node's data folder. It is empty at first and survives restarts. */
  readonly folder: string;
}

type Environment = { readonly [name: string]: string | number };

/** How a program is started. */
export interface ServiceDefinition extends StartFields {
  /** Default: the file name of the entry. */
  readonly name?: string;
  /** The module that `node` would be started with; a text is a path from the file that holds this definition. */
  readonly entry: string | URL;
  /** The number of instances. The default is 3, or 2 where `lightcone check` runs `operations`. */
  readonly nodes?: number;
  /** The port that the service listens on. The default is 8080, which it also finds in `PORT`. */
  readonly port?: number;
  /** Built-in databases. Each is an additional node with the name that it has here. */
  readonly databases?: readonly DatabaseName[];
  /**
   * Real replicas of the databases, which lag and fail over: `{ postgres: 1 }`. `DATABASE_URL` and `REDIS_URL` then follow the primary,
   * and `DATABASE_REPLICA_URL` and `REDIS_REPLICA_URL` lead to a replica. Real processes get one lagging PostgreSQL or MySQL replica.
   */
  readonly replicas?: ReplicasDefinition;
  /** The settings of the database servers, the databases and users that they hold, and further addresses that lead to them. */
  readonly servers?: ServersDefinition;
  /**
   * What answers as the databases: the `real` servers or their `stand-in`s, for all or for each by name. The default is
   * `LIGHTCONE_ENGINE`, or else the real server where it can run.
   */
  readonly engine?: EngineChoice;
  /**
   * Prepares the databases once; every run starts from the result. A step, or a list of steps: a `.sql` file, a folder of them, a
   * script that gets the environment of the first node, a function, or `{ command: 'knex migrate:latest' }`. A text is a path, like `entry`.
   */
  readonly setup?: SetupStep<DatabaseAddresses> | readonly SetupStep<DatabaseAddresses>[];
  /**
   * Environment variables in addition to `PORT` (the port to listen on), `HOSTNAME`, `DATA_DIR` (the node's `folder`),
   * and `DATABASE_URL` and `REDIS_URL` for its databases. A function receives the addresses of this node, of all nodes, and of the databases.
   */
  readonly env?: Environment | ((self: NodeAddress, all: readonly NodeAddress[], databases: DatabaseAddresses) => Environment);
  /** Uncaught errors that are no violation: all, or those whose text matches. The process is then restarted. */
  readonly allowUncaught?: boolean | RegExp;
}

/** One service (`entry` or `command`) or several (`services`), with the third-party APIs that they call. */
export interface DeploymentDefinition<State = undefined> extends Omit<ServiceDefinition, 'entry'> {
  readonly entry?: string | URL;
  /**
   * In place of `entry`: a line for `sh -c` that starts a service in any language, such as `bin/rails server`. Only `lightcone check`
   * runs it. The default `cwd` is the folder of the definition, or its parent if that folder is named `lightcone`.
   */
  readonly command?: string;
  /** Different services by name, in place of `entry`. Clients ask the first. The program's `env` is for all of them. */
  readonly services?: { readonly [name: string]: NamedService };
  /** Makes what the stubs and the test's own code remember. It is called for each run, so that no run sees another's data. */
  readonly state?: () => State;
  /**
   * Stubs of third-party APIs, by origin: `'https://payments.example': (request) => Response.json({})`. Mail servers on the usual ports
   * are built in, and `'smtp://localhost:1026': true` names another.
   */
  readonly hosts?: { readonly [origin: string]: HostStub<State> | true };
}

export interface ProgramDefinition extends ServiceDefinition {
  /** The kinds of fault. The default is `defaultFaults` without delay, loss, outage and burst. */
  readonly faults?: readonly ProgramFault[];
  /** What the service promises. `kv`: each key is a linearizable register. */
  readonly model: 'kv';
  /** Writes at the node that `url` names. The write is acknowledged if this resolves and the response is ok. */
  write(url: string, key: string, value: number): Promise<unknown>;
  /** Returns the value of the key, or null if it has none. Rejects if the service did not answer. */
  read(url: string, key: string): Promise<unknown>;
}

/**
 * Describes a service: how it starts, which databases it has, and what its clients do. `lightcone check` runs it on real processes,
 * while `lightcone simulate` and `checkProgram` simulate it. Overlapping `operations` are compared with serial runs, so an invariant
 * (`check`) is optional. The definition is validated when it is used.
 *
 * @example
 * ```ts
 * import { defineProgram } from 'lightcone';
 *
 * export default defineProgram({
 *   entry: new URL('./server.js', import.meta.url),
 *   databases: ['postgres'],
 *   setup: new URL('./schema.sql', import.meta.url),
 *   operations: {
 *     order: ({ url, round }) => fetch(`${url}/orders/${round}`, { method: 'PUT' }),
 *     pay: ({ url, round }) => fetch(`${url}/orders/${round}/pay`, { method: 'POST' }),
 *   },
 * });
 * ```
 */
export function defineProgram<State = undefined>(definition: OperationsDefinition<State>): OperationsDefinition<State>;
/** Describes a key-value service, whose keys must be linearizable. */
export function defineProgram(definition: ProgramDefinition): ProgramDefinition;
export function defineProgram(definition: object): object {
  return definition;
}

export interface CheckedService extends ServiceDefinition {
  readonly name: string;
  readonly entry: URL;
  readonly nodes: number;
  readonly databases: readonly DatabaseName[];
  /** Of a program without `services`. */
  readonly command?: StartCommand;
  /** Of a program with `services`. Its `entry` is that of the first. */
  readonly instances?: readonly Instance[];
  /** The databases that have replicas. */
  readonly clusters?: readonly ClusterLayout[] | undefined;
  readonly checkedHosts?: readonly CheckedHost[];
  /** The mail servers in `hosts`. They are no nodes. */
  readonly mailHosts?: readonly MailHost[];
  readonly state?: () => unknown;
  /** @internal */
  readonly checkedCopy?: Copy | undefined;
  readonly setupSteps?: Setup<DatabaseAddresses> | undefined;
  /** The only step of a `setup` that is one path or function, for programs that were written before lists. */
  readonly checkedSetup?: SingleSetup<DatabaseAddresses> | undefined;
}

export interface CheckedProgram extends ProgramDefinition, CheckedService {
  readonly name: string;
  readonly entry: URL;
  readonly nodes: number;
  readonly databases: readonly DatabaseName[];
  readonly faults: readonly FaultKind[];
  /** The other kinds of its `faults`, which only the search of the simulator draws. */
  readonly productionFaults?: readonly ProgramFault[];
  /** It names no `faults`. */
  readonly hasDefaultFaults?: boolean;
}

/** Returns whether a value, such as the default export of a module, is a program definition. */
export const isProgram = (value: unknown): boolean =>
  typeof value === 'object' &&
  value !== null &&
  ('entry' in value || 'services' in value || ('command' in value && !('capabilities' in value)));

export const hasOwnOperations = (value: unknown): boolean =>
  isProgram(value) &&
  (['operations', 'recording', 'check', 'services', 'prepare'].some((field) => field in (value as object)) ||
    ['model', 'write', 'read'].every((field) => !(field in (value as object))));

/** Only real processes can run a `command`. */
export type Runner = 'simulator' | 'processes';

type Given = { readonly [field: string]: unknown };

const SERVICE_FIELDS: OptionFields<ServiceDefinition> = {
  name: 'refuse',
  entry: 'refuse',
  nodes: 'refuse',
  port: 'refuse',
  databases: 'refuse',
  replicas: 'refuse',
  servers: 'refuse',
  engine: 'refuse',
  setup: 'refuse',
  env: 'refuse',
  allowUncaught: 'refuse',
  ...START_FIELDS,
};
export const DEPLOYMENT_FIELDS: OptionFields<DeploymentDefinition> = {
  ...SERVICE_FIELDS,
  command: 'refuse',
  services: 'refuse',
  hosts: 'refuse',
  state: 'refuse',
};
export const PROGRAM_FIELDS: OptionFields<ProgramDefinition> = {
  ...SERVICE_FIELDS,
  faults: 'refuse',
  model: 'refuse',
  write: 'refuse',
  read: 'refuse',
};

function checkedProcesses(given: Given, source: string, base: URL): Pick<CheckedService, 'entry' | 'command' | 'nodes' | 'instances'> {
  if (given.services === undefined) return { ...checkedStart(given, '', source, base), nodes: (given.nodes ?? 3) as number };
  const both = ['entry', 'command', 'nodes', 'port', ...Object.keys(START_FIELDS)].find((field) => given[field] !== undefined);
  if (both !== undefined) refuse(source, `a program with \`services\` has no \`${both}\` of its own: give it to each service`);
  const instances = checkedInstances(given.services, source, base);
  checkEnv(given.env, '', source);
  return { entry: (instances[0] as Instance).entry, nodes: instances.length, instances };
}

function defaultName({ entry, command, instances }: ReturnType<typeof checkedProcesses>): string {
  return instances?.[0]?.service ?? basename(command?.line === undefined ? fileURLToPath(entry) : (command.cwd as string));
}

/** Throws LC_USAGE if a service has a `command`. */
function refuseCommands(given: Given, source: string): void {
  const services = Object.entries(typeof given.services === 'object' ? (given.services ?? {}) : {});
  const fields = [['command', given] as const, ...services.map(([name, service]) => [`services.${name}.command`, service] as const)];
  const [field] = fields.find(([, service]) => (service as Given | null | undefined)?.command !== undefined) ?? [];
  if (field === undefined) return;
  const file = /\.[cm]?[jt]s$/.test(source) ? source : 'FILE';
  refuse(
    source,
    `\`${field}\` cannot be simulated: run the program on real processes with \`lightcone check ${file}\`, or name an \`entry\``,
  );
}

/** `taken`: the names of the services and their instances. */
function checkedDatabases(
  given: Given,
  databases: readonly DatabaseName[],
  taken: readonly unknown[],
  source: string,
  base: URL,
  runner: Runner,
) {
  if (given.servers !== undefined) checkServers(given.servers, databases, source);
  const clusters = given.replicas === undefined ? undefined : checkedClusters(given.replicas, databases, source, runner);
  const hostNames = databases.flatMap((name) => hostNamesOf(name, { clusters }));
  const clash = hostNames.find((name) => taken.includes(name));
  if (clash !== undefined)
    refuse(
      source,
      `${clash} is a host name of ${databases.some((name) => name === clash) ? 'a database' : 'the `replicas`'}: give the service another name`,
    );
  const servers = given.servers as ServersDefinition | undefined;
  const withoutSteps = needsCreations(servers) ? emptySetup<DatabaseAddresses>() : undefined;
  const setup = given.setup === undefined ? withoutSteps : checkedSetup<DatabaseAddresses>(given.setup, databases, source, base);
  return {
    hostNames,
    checked: {
      ...(servers !== undefined && { servers }),
      ...(clusters !== undefined && { clusters }),
      ...(setup !== undefined && { setupSteps: setup, checkedSetup: singleSetupOf(setup) }),
    },
  };
}

/** Throws LC_USAGE or LC_FILE with what is wrong; `source` names what holds the definition, and relative paths begin at `base`. */
export function checkedService(
  given: Given,
  source: string,
  base: URL,
  fields: FieldTable = DEPLOYMENT_FIELDS,
  runner: Runner = 'simulator',
): CheckedService {
  if (runner === 'simulator') refuseCommands(given, source);
  const { databases = [], name } = given;
  checkDefinitionFields(source, '', given, fields);
  if (name !== undefined && typeof name !== 'string') return refuse(source, `\`name\` must be text, not ${JSON.stringify(name)}`);
  if (!Array.isArray(databases) || new Set(databases).size < databases.length)
    return refuse(source, `\`databases\` must be a list that has each once, not ${JSON.stringify(databases)}`);
  const unknown: unknown = databases.find((database) => !databaseNames.includes(database));
  if (unknown !== undefined)
    return refuse(source, `\`databases\` does not know ${JSON.stringify(unknown)}; there are: ${databaseNames.join(', ')}`);
  if (given.engine !== undefined && !isEngineChoice(given.engine))
    return refuse(source, `\`engine\` must be real or stand-in, for all databases or by name, not ${JSON.stringify(given.engine)}`);
  if (given.state !== undefined && typeof given.state !== 'function')
    return refuse(source, '`state` must be a function that makes the state of one run');
  if (!['undefined', 'boolean'].includes(typeof given.allowUncaught) && !types.isRegExp(given.allowUncaught))
    return refuse(source, `\`allowUncaught\` must be true, false or a regular expression, not ${JSON.stringify(given.allowUncaught)}`);
  const processes = checkedProcesses(given, source, base);
  const services = (processes.instances ?? []).flatMap(({ name, service }) => [name, service]);
  const { hostNames, checked } = checkedDatabases(given, databases, services, source, base, runner);
  const taken = [...hostNames, ...services] as readonly string[];
  return {
    ...(given as unknown as ServiceDefinition),
    ...processes,
    ...checked,
    ...(given.hosts === undefined
      ? {}
      : { checkedHosts: checkedHosts(given.hosts, taken, source), mailHosts: checkedMailHosts(given.hosts as object, source) }),
    name: name ?? defaultName(processes),
    databases,
  };
}

/** The same for a program with its clients. */
export function checkedProgram(value: unknown, source: string, base: URL): CheckedProgram {
  if (!isProgram(value)) return refuse(source, 'its default export must be a program made with defineProgram (lightcone/programs)');
  if (hasOwnOperations(value))
    return refuse(
      source,
      'a program with `operations` runs in `lightcone simulate` and `checkProgram`; here it needs `model`, `write` and `read`',
    );
  const given = value as Given;
  if (given.command !== undefined)
    return refuse(source, '`command` is for programs with `operations`, which `lightcone check FILE` runs: add them, or name an `entry`');
  if (given.upgradeFrom !== undefined)
    return refuse(source, '`upgradeFrom` is for programs with `operations`, not for one with `model`, `write` and `read`: leave it out');
  const service = checkedService(given, source, base, PROGRAM_FIELDS);
  const { faults = defaultKeyValueFaults, model } = given;
  for (const field of ['write', 'read']) if (typeof given[field] !== 'function') return refuse(source, `\`${field}\` must be a function`);
  if (model !== 'kv') return refuse(source, `\`model\` must be kv, not ${JSON.stringify(model)}`);
  const kinds = checkedFaults(faults, source);
  return {
    ...(given as unknown as ProgramDefinition),
    ...service,
    faults: kinds.filter(isGeneralFault),
    productionFaults: kinds.filter((kind) => !isGeneralFault(kind)),
    hasDefaultFaults: given.faults === undefined,
  };
}
