/**
 * Finds servers that run on this machine, in the kernel's tables of processes and sockets (Linux). Nothing is contacted.
 * Of the processes of other users only root sees the ports; of those the usual port is taken.
 */
import { readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { attempt } from '../../../base/node/attempt.ts';
import { namesIn, readText } from '../../../base/node/optional-files.ts';
import { watchedSystems } from './table.ts';

export interface LocalServer {
  /** As in `watchedSystem`. */
  readonly system: string;
  readonly address: string;
}

const kinds = watchedSystems.flatMap(({ name, schemes: [scheme], process }) =>
  process === undefined ? [] : [{ ...process, system: name, scheme }],
);

const LISTENING = '0A';

/** An empty text where there is nothing to read, or no right to. */
const textOf = (path: string): string => readText(path) ?? '';

/** The port by the inode of the socket. */
function listeningPorts(proc: string): ReadonlyMap<string, number> {
  const ports = new Map<string, number>();
  for (const line of ['tcp', 'tcp6'].flatMap((table) =>
    textOf(join(proc, 'net', table))
      .split('\n')
      .slice(1),
  )) {
    const [, local = '', , state, , , , , , inode = ''] = line.trim().split(/\s+/);
    if (state === LISTENING) ports.set(inode, Number.parseInt(local.slice(local.lastIndexOf(':') + 1), 16));
  }
  return ports;
}

function portsOf(proc: string, pid: string, listening: ReadonlyMap<string, number>): readonly number[] {
  const folder = join(proc, pid, 'fd');
  const found = namesIn(folder).flatMap((name) => {
    const target = attempt(() => readlinkSync(join(folder, name))) ?? '';
    const inode = /^socket:\[(\d+)\]$/.exec(target)?.[1];
    return listening.get(inode ?? '') ?? [];
  });
  return [...new Set(found)];
}

/** Finds the servers that listen on this machine. `proc` is the path of procfs. */
export function localServers(proc = '/proc'): readonly LocalServer[] {
  const listening = listeningPorts(proc);
  const found = new Map<string, LocalServer>();
  for (const pid of namesIn(proc).filter((name) => /^\d+$/.test(name))) {
    const words = textOf(join(proc, pid, 'cmdline')).split('\0');
    // PostgreSQL's children rewrite their line: `postgres: checkpointer`.
    const program = words[0]?.split('/').at(-1) ?? '';
    const kind = kinds.find((one) => one.program.test(program) && one.argument?.test(words.join(' ')) !== false);
    if (kind === undefined) continue;
    const ports = portsOf(proc, pid, listening);
    const said = Number(kind.option?.exec(words.join(' '))?.[1] ?? 0);
    const port = said || (ports.includes(kind.usualPort) || ports.length === 0 ? kind.usualPort : (ports[0] as number));
    const address = `${kind.scheme}://127.0.0.1:${port}`;
    found.set(address, { system: kind.system, address });
  }
  return [...found.values()].sort((a, b) => (a.address < b.address ? -1 : 1));
}
