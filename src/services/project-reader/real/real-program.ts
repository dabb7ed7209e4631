/** Turns a user's definition into the program that the runner of real processes takes. */

import { basename, resolve } from 'node:path';
import { isFile } from '../../../base/node/optional-files.ts';
import {
  type CheckedOperations,
  checkedOperations,
  type DatabaseAddresses,
  envFileOptionsOf,
  envFilesAround,
  envFilesOf,
  givenVariablesOf,
  hasOwnOperations,
  type OperationsDefinition,
  type ProgramFault,
  packageFolderOf,
  parseAddress,
  preloadedFilesOf,
  readEnvFiles,
  refuseDefinition,
  runSqlFiles,
  type ServiceDefinition,
  type StartCommand,
  type Variables,
  variablesOfCopy,
} from '../../definition/index.ts';
import type { Command, Launch, RealDatabase, RealProgram, RealService, RealSetupStep } from '../../real-runner/index.ts';
import { type Address, findAddresses } from '../../server-addresses/index.ts';
import { findRabbitmq } from '../../stores/index.ts';
import { hasMainDatabase } from '../backends/clients.ts';
import { mayBeScheduler } from '../schedulers.ts';
import { findLoadedFiles } from '../settings/env-loaders.ts';
import { loadStepsOf, withCopiedServer } from './copied-servers.ts';
import { environmentAt, inheritedVariables } from './environment.ts';
import { findIssuers } from './issuers.ts';
import { nodeCommand } from './node-command.ts';
import { describeUnguarded, describeUnreplaced, mongodbLogin, readOwnSettings, routesTo } from './own-settings.ts';
import { MAYBE_REPLICA, withReplicas } from './replica-addresses.ts';
import { serverUrlsOf } from './server-urls.ts';
import { findOwnSqliteFiles, findSqliteFiles } from './sqlite-files.ts';
import { usualPortOfService } from './usual-port.ts';

export interface RealProgramOptions {
  /** The values of `--database`. */
  readonly databaseUrls?: readonly string[] | undefined;
  /** The number of instances of the first service. */
  readonly nodes?: number | undefined;
  /** A run has shown SQLite. Unless there is a server for the data too, a service without `nodes` then gets one instance. */
  readonly usesSqlite?: boolean | undefined;
  /** The default is true. */
  readonly isFenced?: boolean | undefined;
}

/** A program with what its report needs to know of the definition. */
export interface TranslatedProgram extends RealProgram {
  /** Undefined if the definition names none. */
  readonly faults: readonly ProgramFault[] | undefined;
  /** What the definition asks for and real processes cannot do. */
  readonly notTested: readonly string[];
  /** The workers that get a second instance once a recording has seen them take jobs from a queue. */
  readonly scalableWorkers: readonly string[];
  /** Present if it would have fewer instances on SQLite. */
  readonly forSqlite: (() => TranslatedProgram) | undefined;
  /** The settings that may lead to a real server. Empty within the fence. */
  readonly unreplaced: readonly string[];
  /** The files whose secrets no output may show. */
  readonly envFiles: readonly string[];
  /** Where the project's own settings let the first service listen. */
  readonly usualPort: number | undefined;
  /** The variables with which the services are started, apart from addresses. */
  givenVariables(): Partial<Variables>;
  /** A line for the shell with the environment of the first service, as a `client`. */
  launchOf(line: string, cwd: string): Launch;
}

/** One process alone may serve one request after the other, so that nothing overlaps. */
const DEFAULT_INSTANCES = 2;
/** The ports of HTTP, of mail and of the services. No database gets them, whatever a setting seems to say. */
const RESERVED_PORTS = [25, 80, 443, 465, 587, 8080];

type Endpoint = NonNullable<ReturnType<typeof parseAddress>>;

interface Service {
  readonly name: string;
  /** What the names of its instances begin with. */
  readonly prefix: string;
  readonly entry: URL;
  readonly start: StartCommand & { readonly cwd: string };
  readonly env: ServiceDefinition['env'];
  readonly port: RealService['port'];
  /** Undefined if the definition names no number. */
  nodes: number | undefined;
}

function servicesOf(program: CheckedOperations, given: OperationsDefinition): readonly Service[] {
  const startOf = ({ entry, command }: Pick<CheckedOperations, 'entry' | 'command'>): Pick<Service, 'entry' | 'start'> => ({
    entry,
    start: { ...(command as StartCommand), cwd: command?.cwd ?? packageFolderOf(entry) },
  });
  if (given.services === undefined)
    return [{ name: 'default', prefix: 'n', ...startOf(program), env: undefined, port: given.port, nodes: given.nodes }];
  return Object.entries(given.services).map(([name, { env, port, nodes }]) => {
    const instance = program.instances?.find(({ service }) => service === name) as Pick<CheckedOperations, 'entry' | 'command'>;
    return { name, prefix: `${name}-`, ...startOf(instance), env, port, nodes };
  });
}

const shellCommand = (line: string, cwd: string): Command => ({ file: 'sh', args: ['-c', line], cwd });

type LaunchOf = (service: Service, command: Command, env?: Variables) => Launch;

function setupOf(
  { setupSteps, databases }: CheckedOperations,
  first: Service,
  launchOf: LaunchOf,
  source: string,
): readonly RealSetupStep[] {
  const { cwd } = first.start;
  return (setupSteps?.steps ?? []).map((step): RealSetupStep => {
    const { label } = step;
    switch (step.kind) {
      case 'command':
        return { label, ...launchOf(first, shellCommand(step.command, step.cwd ?? cwd), step.env) };
      case 'module':
        return { label, ...launchOf(first, nodeCommand(step.url, { execArgv: envFileOptionsOf(first.start), args: [], cwd }, source)) };
      case 'sql':
        return { label, isBuiltIn: true, run: (addresses) => runSqlFiles(step.files, databases, addresses as DatabaseAddresses) };
      default:
        return { label, run: (addresses) => step.run(addresses as DatabaseAddresses) };
    }
  });
}

function simulatedOnly({ engine, check, upgrade }: CheckedOperations): readonly string[] {
  const parts = [
    [check, '`check`, which was not run'],
    [upgrade.from, '`upgradeFrom`: the rollout'],
    [engine, '`engine`: the databases were real servers'],
  ] as const;
  return parts.flatMap(([field, what]) => (field === undefined ? [] : `${what} (only \`simulate\` uses that field)`));
}

/** Throws LC_USAGE if two services would need the same port of this machine. */
function checkFixedPorts(services: readonly Service[], source: string): void {
  const clash = services.find(({ port }, i) => typeof port === 'number' && services.findIndex((other) => other.port === port) < i);
  if (clash !== undefined)
    refuseDefinition(source, `without the fence, two services cannot both have \`port\` ${clash.port}: let ${clash.name} listen on PORT`);
}

/** The variables that the definition gives before any address is known. */
const staticVariablesOf = (program: CheckedOperations, { env, start }: Service): Variables => {
  const sources = [
    readEnvFiles(preloadedFilesOf(start)),
    variablesOfCopy(program.checkedCopy),
    ...[program.env, env].filter((each) => typeof each === 'object'),
  ];
  return Object.fromEntries(sources.flatMap(Object.entries).map(([name, value]) => [name, String(value)]));
};

/** The variables with replica-like names, if `env` is a function. With `replicas`, that function chooses the servers itself. */
function computedReplicaVariables(program: CheckedOperations, services: readonly Service[]): Variables {
  if (program.replicas !== undefined || ![program, ...services].some(({ env }) => typeof env === 'function')) return {};
  const all = Object.entries(givenVariablesOf(program, 'processes'));
  return Object.fromEntries(all.flatMap(([name, value]) => (MAYBE_REPLICA.test(name) && value ? [[name, String(value)]] : [])));
}

/** Adds `rabbitmq` to `databases` if a variable of the definition has a RabbitMQ address, and RabbitMQ is installed. */
function withNamedBroker(program: CheckedOperations, given: OperationsDefinition): CheckedOperations {
  const addresses = servicesOf(program, given).flatMap((service) => findAddresses(staticVariablesOf(program, service)));
  const isWanted = !program.databases.includes('rabbitmq') && addresses.some(({ kind }) => kind === 'rabbitmq');
  return isWanted && findRabbitmq() !== null ? { ...program, databases: [...program.databases, 'rabbitmq'] } : program;
}

function databasesOf(
  program: CheckedOperations,
  found: readonly Address[],
  variables: Variables,
  reserved: readonly number[],
  serverUrls: ReadonlyMap<string, string>,
): readonly RealDatabase[] {
  const { databases, servers } = program;
  const named = databases.flatMap((kind) =>
    (servers?.[kind]?.addresses ?? []).map((address) => ({
      ...(parseAddress(address) as Endpoint),
      kind,
      socket: undefined,
      needsTls: false,
    })),
  );
  const isNamed = (port: number): boolean => named.some((address) => address.port === port);
  return databases.map((kind) => ({
    kind,
    names: servers?.[kind]?.databases ?? [],
    users: servers?.[kind]?.users ?? [],
    settings: servers?.[kind]?.settings ?? {},
    ...routesTo(
      kind,
      databases,
      [...named, ...found],
      reserved.filter((port) => !isNamed(port)),
    ),
    ...(kind === 'mongodb' && mongodbLogin(found, variables)),
    serverUrl: serverUrls.get(kind),
  }));
}

const isScalable = ({ name, port, nodes, start, entry }: Service): boolean =>
  port === null && nodes === undefined && !mayBeScheduler(`${name} ${start.line ?? basename(entry.pathname)}`);

/** How many instances each service gets. Throws LC_USAGE. */
function planInstances(services: readonly Service[], { nodes, isFenced = true }: RealProgramOptions, source: string) {
  const front = services.find(({ port }) => port !== null);
  if (front === undefined)
    refuseDefinition(source, 'every service has `port: null`, so no operation can reach any: leave that out for the first');
  if (!isFenced) checkFixedPorts(services, source);
  const wanted = (service: Service): number => (service === front ? (nodes ?? service.nodes ?? DEFAULT_INSTANCES) : (service.nodes ?? 1));
  const reduced = services.filter((service) => !isFenced && typeof service.port === 'number' && wanted(service) > 1);
  return {
    namesOf: (service: Service): readonly string[] =>
      Array.from({ length: reduced.includes(service) ? 1 : wanted(service) }, (_, i) => `${service.prefix}${i + 1}`),
    notTested: reduced.map(
      ({ name, port }) => `races between instances of ${name}: without the fence, its fixed \`port\` ${port} allows only one`,
    ),
  };
}

/** The fields that real processes take as the simulator does. */
function clientsAndStubsOf(program: CheckedOperations, found: readonly Address[]): Omit<RealProgram, 'services' | 'databases' | 'setup'> {
  const { name, state, prepare, operations, check, timeoutMs, settleMs, allowUncaught, atLeastOnce, ignore, accept } = program;
  return {
    name,
    hosts: new Map((program.checkedHosts ?? []).map(({ origin, stub }) => [origin, stub])),
    mailHosts: [
      ...(program.mailHosts ?? []).map(({ address, stub }) => ({ ...(parseAddress(address) as Endpoint), stub })),
      ...found.flatMap(({ kind, host = 'localhost', port }) => (kind === 'mail' && port !== undefined ? { host, port, stub: null } : [])),
    ],
    state,
    prepare: prepare as RealProgram['prepare'],
    operations: operations as RealProgram['operations'],
    recording: program.recording,
    isCopy: program.checkedCopy !== undefined,
    check,
    timeoutMs,
    settleMs,
    allowUncaught,
    atLeastOnce,
    ignore,
    accept,
  };
}

/** Throws LC_USAGE. */
function checkRunnable(given: OperationsDefinition, program: CheckedOperations, isFenced: boolean, source: string): void {
  const { checkedCopy, setupSteps, databases } = program;
  const exposed = !isFenced && databases.length === 0 && setupSteps?.steps.length ? servicesOf(program, given) : [];
  const [own] = exposed.flatMap(({ start }) => findOwnSqliteFiles([start.cwd], {}));
  if (own) refuseDefinition(source, `its \`setup\` could empty your SQLite database ${own}: leave --no-fence out, or move that file away`);
  if (given.compare === false)
    refuseDefinition(
      source,
      '`lightcone check` compares with serial runs, which `compare: false` turns off: leave it out, or use `lightcone simulate`',
    );
  if (checkedCopy?.variables !== undefined && !isFenced)
    refuseDefinition(source, 'its `copy` has the settings of a running service, which lead to your real databases: leave --no-fence out');
}

/** Throws LC_USAGE or LC_FILE. `source` names what holds the definition, and relative paths begin at `base`. */
export function realProgramOf(definition: unknown, source: string, base: URL, options: RealProgramOptions = {}): TranslatedProgram {
  if (!hasOwnOperations(definition))
    refuseDefinition(source, 'its default export must be a program with `operations`, and with `command`, `entry` or `services`');
  const given = definition as OperationsDefinition;
  const program = withNamedBroker(checkedOperations({ ...given }, source, base, 'processes'), given);
  const { databaseUrls = [], isFenced = true } = options;
  checkRunnable(given, program, isFenced, source);
  const { databases, setupSteps, checkedHosts = [], checkedCopy: copy } = program;
  const services = servicesOf(program, given);
  const unsized = hasMainDatabase(databases) || options.nodes ? [] : services.filter(({ nodes }) => nodes === undefined);
  const scalable = isFenced ? services.filter(isScalable) : [];
  for (const worker of scalable) if (program.recording?.queueConsumers?.includes(worker.name)) worker.nodes = DEFAULT_INSTANCES;
  if (options.usesSqlite) for (const service of unsized) service.nodes = 1;
  const instances = planInstances(services, options, source);
  const shrinks = unsized.some((service) => instances.namesOf(service).length > 1);

  const setupFolders = (setupSteps?.steps ?? []).flatMap((step) => (step.kind === 'command' ? (step.cwd ?? []) : []));
  const folders = [...services.map(({ start }) => start.cwd), ...setupFolders];
  const ofCode = [...new Set(folders)].map((folder) => findLoadedFiles(folder));
  const loadedByCode = ofCode.flatMap(({ paths }) => paths.filter(isFile).map((path) => resolve(path)));
  const envFiles = [...new Set([...folders.flatMap(envFilesAround), ...envFilesOf(program), ...loadedByCode])];
  const inherited = inheritedVariables(process.env);
  const settings = readOwnSettings(folders, envFiles, inherited);
  const [{ loaded }, defined] = [settings, services.map((service) => staticVariablesOf(program, service))];
  const variables: Variables = Object.assign({}, inherited, ...defined);
  const addresses = [...defined.flatMap(findAddresses), ...settings.addresses];
  const sqliteFiles = isFenced && hasMainDatabase(databases) ? [] : findSqliteFiles(folders, { ...loaded, ...variables });
  const reserved = [...RESERVED_PORTS, ...[...checkedHosts, ...services].flatMap(({ port }) => port ?? [])];

  const [all, computed] = [{ ...loaded, ...variables }, computedReplicaVariables(program, services)];
  const primaries = databasesOf(program, addresses, all, reserved, serverUrlsOf(databaseUrls, databases, source));
  const { servers, notTested } = withReplicas(primaries, { ...program, ...settings, variables: { ...all, ...computed }, isFenced });

  const sources = { databases, servers, inherited, loaded, copied: copy?.variables };
  const launchOf: LaunchOf = ({ start, env: own }, command, env) => ({
    command,
    environment: (place) =>
      environmentAt(place, { ...sources, cwd: command.cwd, envFiles: preloadedFilesOf(start), envs: [program.env, own, env] }),
  });
  const realServiceOf = (service: Service): RealService => {
    const { name, entry, start, port } = service;
    const command = start.line === undefined ? nodeCommand(entry, start, source) : shellCommand(start.line, start.cwd);
    return { name, instances: instances.namesOf(service), port, ...launchOf(service, command) };
  };
  const clientOf = (line: string, cwd: string): Launch => launchOf(services[0] as Service, shellCommand(line, cwd));
  const usualPort = usualPortOfService(realServiceOf(services[0] as Service).command, { ...loaded, ...variables });
  const { tests, path = '' } = program.recording ?? {};
  return {
    ...clientsAndStubsOf(program, addresses),
    services: services.map(realServiceOf),
    databases: servers.map((server) => withCopiedServer(server, copy)),
    setup: [...loadStepsOf(servers, copy), ...setupOf(program, services[0] as Service, launchOf, source)],
    sqliteFiles,
    faults: given.faults,
    notTested: [...simulatedOnly(program), ...instances.notTested, ...notTested],
    forSqlite: shrinks ? () => realProgramOf(definition, source, base, { ...options, usesSqlite: true }) : undefined,
    scalableWorkers: scalable.map(({ name }) => name),
    unreplaced: isFenced
      ? []
      : [...describeUnreplaced(settings, variables, databases), ...describeUnguarded(settings, ofCode, sqliteFiles)],
    envFiles,
    usualPort,
    issuers: findIssuers({ ...loaded, ...variables }, usualPort),
    client: tests && clientOf(tests.command, resolve(path, '..', tests.cwd)),
    givenVariables: () => givenVariablesOf(program, 'processes'),
    launchOf: clientOf,
  };
}
