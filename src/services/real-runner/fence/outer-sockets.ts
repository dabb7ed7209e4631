/** Finds the Unix sockets of the user's system. A network namespace does not hide them, because they are files. */
import { readFileSync, realpathSync, statSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { attempt } from '../../../base/node/attempt.ts';
import { entriesOf, namesIn } from '../../../base/node/optional-files.ts';
import { outerSocketTable } from './namespaces.ts';

/** The columns of /proc/net/unix: flags, type, inode and path. */
const LINE = /^\S+ \S+ \S+ (\S+) (\S+) \S+ +(\d+) ([^@].*)$/gm;
const LISTENING = '00010000';
const DATAGRAMS = '0002';
const SERVER_SOCKET = /^(\.s\.PGSQL\.\d+|(mysql|mariadb|redis|valkey|mongodb|docker|memcached)[\w-]*\.sock)$/;
const MOST_FOLDERS = 2000;

/** The real path, or null if that is no socket. */
function socketAt(path: string): string | null {
  return attempt(() => (statSync(path, { throwIfNoEntry: false })?.isSocket() ? realpathSync.native(path) : null)) ?? null;
}

/** The kernel remembers a path as it was given, so a relative path is tried from the working directory of each process. */
const placesOf = (path: string): readonly string[] =>
  isAbsolute(path) ? [path] : namesIn('/proc').flatMap((name) => (/^\d+$/.test(name) ? `/proc/${name}/cwd/${path}` : []));

/** A server in a container may share its socket through a folder of the project. The kernel lists it only within that container. */
export function serverSocketsBelow(roots: readonly string[]): readonly string[] {
  const folders = [...new Set(roots)];
  const sockets: string[] = [];
  for (let i = 0; i < Math.min(folders.length, MOST_FOLDERS); i++) {
    const folder = folders[i] as string;
    for (const entry of entriesOf(folder)) {
      if (entry.isSocket() && SERVER_SOCKET.test(entry.name)) sockets.push(join(folder, entry.name));
      else if (entry.isDirectory() && !['node_modules', '.git', 'site-packages'].includes(entry.name))
        folders.push(join(folder, entry.name));
    }
  }
  return sockets;
}

export class OuterSockets {
  readonly #inodes = new Set<string>();

  /** The paths of the sockets that have been opened since the previous call. */
  takeNew(): readonly string[] {
    const paths = new Set<string>();
    for (const [, flags, type, inode = '', path = ''] of readFileSync(outerSocketTable(), 'utf8').matchAll(LINE)) {
      if ((flags !== LISTENING && type !== DATAGRAMS) || this.#inodes.has(inode)) continue;
      this.#inodes.add(inode);
      for (const place of placesOf(path)) paths.add(socketAt(place) ?? '');
    }
    return [...paths].filter((path) => path !== '');
  }
}
