/** The processes of this machine and their sockets, from /proc. Of another user's process, only the name and the parent can be read. */
import { readlinkSync } from 'node:fs';
import { attempt } from '../../../base/node/attempt.ts';
import { namesIn, readText } from '../../../base/node/optional-files.ts';
import type { Variables } from '../../definition/index.ts';

export interface ListedProcess {
  readonly pid: number;
  readonly name: string;
  readonly parent: number;
  readonly group: number;
  /** The ports on which it listens. */
  readonly ports: readonly number[];
  readonly socketPaths: readonly string[];
  /** The ports to which it is connected. */
  readonly peerPorts: readonly number[];
}

export interface ProcessTable {
  readonly processes: readonly ListedProcess[];
  /** Also those of other users. */
  readonly listeningPorts: readonly number[];
}

export interface Invocation {
  readonly words: readonly string[];
  readonly cwd: string;
  /** Null if the process has overwritten them with its title. */
  readonly variables: Variables | null;
}

const SOCKET_LINE = /^ *\d+: \w+:(\w{4}) \w+:(\w{4}) (\w\w)(?: +\S+){5} +(\d+)/gm;
const UNIX_SOCKET_LINE = / (\d+) (\/.*)$/gm;
const LISTENING = '0A';

export const readLink = (pid: number, name: string): string => attempt(() => readlinkSync(`/proc/${pid}/${name}`)) ?? '';

export function readProcessTable(): ProcessTable {
  const [listening, connected] = [new Map<string, number>(), new Map<string, number>()];
  const lines = ['tcp', 'tcp6'].map((name) => readText(`/proc/net/${name}`) ?? '').join('');
  for (const [, own = '', peer = '', state, inode] of lines.matchAll(SOCKET_LINE))
    if (state === LISTENING) listening.set(`socket:[${inode}]`, Number.parseInt(own, 16));
    else connected.set(`socket:[${inode}]`, Number.parseInt(peer, 16));
  const unixLines = (readText('/proc/net/unix') ?? '').matchAll(UNIX_SOCKET_LINE);
  const paths = new Map(Array.from(unixLines, ([, inode, path = '']) => [`socket:[${inode}]`, path.replace(/^\/var\/run\//, '/run/')]));
  const pids = namesIn('/proc').map(Number).filter(Number.isInteger);
  const processes = pids.map((pid): ListedProcess => {
    const [, name = '', parent, group] = /\((.*)\) \S (\d+) (\d+)/s.exec(readText(`/proc/${pid}/stat`) ?? '') ?? [];
    const files = namesIn(`/proc/${pid}/fd`).map((fd) => readLink(pid, `fd/${fd}`));
    const ownOf = <T>(sockets: ReadonlyMap<string, T>): readonly T[] => files.flatMap((file) => sockets.get(file) ?? []);
    return {
      pid,
      name,
      parent: Number(parent),
      group: Number(group),
      ports: ownOf(listening),
      socketPaths: ownOf(paths),
      peerPorts: ownOf(connected),
    };
  });
  return { processes, listeningPorts: [...new Set(listening.values())] };
}

/** The process with that id, and its ancestors. */
export function ancestryOf({ processes }: ProcessTable, id: number): readonly ListedProcess[] {
  const line: ListedProcess[] = [];
  for (let next = id; ; ) {
    const found = processes.find(({ pid }) => pid === next);
    if (found === undefined || line.includes(found)) return line;
    line.push(found);
    next = found.parent;
  }
}

export function readInvocation(pid: number): Invocation {
  // A title leaves zeros or spaces behind it.
  const readList = (name: string): readonly string[] => (readText(`/proc/${pid}/${name}`) ?? '').replace(/\0[\0 ]*$/, '').split('\0');
  const pairs = readList('environ').map((entry) => entry.split(/=(.*)/s, 2));
  const isIntact = pairs.every((pair) => pair.length === 2 && !/\s/.test(pair[0] ?? ''));
  return { words: readList('cmdline'), cwd: readLink(pid, 'cwd'), variables: isIntact ? Object.fromEntries(pairs) : null };
}
