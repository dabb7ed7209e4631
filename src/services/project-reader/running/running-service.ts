/** What can be read of the server that listens on a port of this machine. It gets no request and no signal. */
import { realpathSync, statSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { LightconeError } from '../../../base/core/index.ts';
import { attempt } from '../../../base/node/attempt.ts';
import { isFolder } from '../../../base/node/optional-files.ts';
import type { Variables } from '../../definition/index.ts';
import { kindAtPort, type ServerPlace } from '../../stores/index.ts';
import {
  ancestryOf,
  type Invocation,
  type ListedProcess,
  type ProcessTable,
  readInvocation,
  readLink,
  readProcessTable,
} from './process-table.ts';
import { type CommandOptions, type TypedCommand, typedCommandOf, variablesBeyond } from './typed-command.ts';
import { type FoundWorkers, findWorkers, type WorkerSearch } from './workers.ts';

export interface RunningService extends Omit<TypedCommand, 'command'>, FoundWorkers {
  readonly port: number;
  /** That of the listener comes first, because it has no file watcher and no front end. The command that was typed comes last. */
  readonly commands: readonly TypedCommand[];
  /** Its title has overwritten its variables. */
  readonly hidesVariables: boolean;
  /** The ports to which the service is connected. */
  readonly peerPorts: readonly number[];
  /** The ports on which other programs listen. */
  readonly otherPorts: readonly number[];
  /** Null if the database server at that place runs on this machine. */
  whyNotLocal(place: ServerPlace): string | null;
}

export const DATABASE_SERVER = /^(postgres|postmaster|mysqld|mariadbd|mongo[ds]|redis|valkey)/;
const CONTAINER_PORT = /docker|podman|rootless|pasta|passt|slirp|conmon|gvproxy|vpnkit/;
/** `go run` builds into a temporary folder. */
const PASSING_PROGRAM = /\/go-build/;
const OTHER_WAY = 'name its database with --from URL, and its command with --command';

const refuse = (port: number, what: string): LightconeError =>
  new LightconeError('LC_USAGE', `--from ${port}: ${what}`, { option: 'from' });

function whyNotLocal({ processes }: ProcessTable, place: ServerPlace): string | null {
  const own = Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address));
  if ('host' in place && !/^(localhost|127(\.\d+){3}|::1|0\.0\.0\.0)$/.test(place.host) && !own.includes(place.host))
    return 'is on another machine';
  const name = processes.find(({ ports, socketPaths }) =>
    'path' in place ? socketPaths.includes(place.path) : ports.includes(place.port),
  )?.name;
  if (name === undefined || DATABASE_SERVER.test(name) || CONTAINER_PORT.test(name)) return null;
  return `is reached through ${name}, which may lead to another machine`;
}

/** Of the processes that share the socket, the parent of the others. Throws LC_USAGE. */
function findListener({ processes, listeningPorts }: ProcessTable, port: number): ListedProcess {
  if (!listeningPorts.includes(port)) throw refuse(port, 'nothing listens on that port: start your development server first');
  const holders = processes.filter(({ ports }) => ports.includes(port));
  const listener = holders.find(({ parent }) => !holders.some(({ pid }) => pid === parent));
  if (listener === undefined) throw refuse(port, `that port belongs to another user or to a container: ${OTHER_WAY}`);
  const [own, other] = ['/', `/proc/${listener.pid}/root`].map((path) => attempt(() => statSync(path)));
  if (CONTAINER_PORT.test(listener.name) || own?.ino !== other?.ino || own?.dev !== other?.dev)
    throw refuse(port, `that server runs in a container: ${OTHER_WAY}`);
  if (DATABASE_SERVER.test(listener.name))
    throw refuse(port, `${listener.name} listens there: give the port of your service, or the database's URL`);
  return listener;
}

/** The process, and the parents that belong to the same typed command, but not to `others`. */
function invocationsOf(table: ProcessTable, own: ListedProcess, others: readonly number[]): readonly (Invocation & { pid: number })[] {
  // An interactive shell gives each command its own process group. A script does not, and may also have started `others`.
  const shared = others.flatMap((pid) => ancestryOf(table, pid));
  const line = ancestryOf(table, own.pid).filter((each) => each === own || (each.group === own.group && !shared.includes(each)));
  return line.map(({ pid }) => ({ pid, ...readInvocation(pid) })).filter(({ cwd }) => isFolder(cwd));
}

const variablesIn = (invocations: readonly Invocation[]): Variables | undefined =>
  invocations.find(({ variables }) => variables !== null)?.variables ?? undefined;

/** `fallback` is used if a process has overwritten its environment by setting its title. */
function commandsIn(invocations: ReturnType<typeof invocationsOf>, fallback: Variables, options: CommandOptions): readonly TypedCommand[] {
  return invocations.flatMap(({ pid, words, cwd, variables }, i) => {
    // The process may have changed its folder since its start.
    const folders = PASSING_PROGRAM.test(readLink(pid, 'exe'))
      ? []
      : new Set([cwd, attempt(() => realpathSync(variables?.PWD ?? cwd)) ?? cwd]);
    return [...folders].flatMap((folder) => typedCommandOf(words, folder, variablesIn(invocations.slice(i)) ?? fallback, options) ?? []);
  });
}

/** `privateArguments` are the secret placeholders in the existing definition, if there is any. Throws LC_USAGE. */
export function readRunningService(port: number, privateArguments: readonly string[], backends: WorkerSearch['backends']): RunningService {
  const table = readProcessTable();
  const listener = findListener(table, port);
  const invocations = invocationsOf(table, listener, [process.pid]);
  const [first] = invocations;
  if (first === undefined) throw refuse(port, 'the folder of that server no longer exists: restart the server');
  const [variables, options] = [variablesIn(invocations) ?? (process.env as Variables), { own: process.env, port, privateArguments }];
  const family = table.processes.filter(({ pid }) => ancestryOf(table, pid).includes(listener));
  const [ownPorts, peerPorts] = [family.flatMap(({ ports }) => ports), family.flatMap((each) => each.peerPorts)];
  const server = { cwd: first.cwd, variables: variablesBeyond(variables, process.env) };
  const otherPorts = table.listeningPorts.filter((each) => !ownPorts.includes(each));
  // The server may not have connected to its broker yet.
  const servedPorts = table.processes.flatMap(({ name, ports }) => (DATABASE_SERVER.test(name) ? ports : []));
  const databasePorts = otherPorts.filter((each) => kindAtPort(each) !== undefined || [...peerPorts, ...servedPorts].includes(each));
  const commandsOf: WorkerSearch['commandsOf'] = (worker, prefix) =>
    commandsIn(invocationsOf(table, worker, [process.pid, listener.pid]), variables, { ...options, prefix });
  return {
    ...server,
    ...findWorkers(table, { listener, server, databasePorts, backends, commandsOf }),
    port,
    commands: commandsIn(invocations, variables, options),
    hidesVariables: variablesIn(invocations) === undefined,
    peerPorts,
    otherPorts,
    whyNotLocal: (place) => whyNotLocal(table, place),
  };
}
