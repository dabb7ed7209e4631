/**
 * A Unix socket is a file on the node's disk that stands for a loopback port. Only the processes of that node can connect.
 * As on Linux, the file stays when the process that listens is killed.
 */
import { constants, existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { fileSystemOf, onHost } from '../disk/file-system.ts';
import { type Life, perLife } from '../process/life.ts';
import { binding, type Uv } from '../process/node-internals.ts';

const portsOf = perLife(() => new Map<string, number>());

/** A name in Linux's abstract namespace has no file. */
const isAbstract = (path: string): boolean => path.startsWith('\0');
const fullName = (path: string): string => (isAbstract(path) ? path : resolve(path));

/** The sockets of the real machine are not there. */
function hasFile(life: Life, name: string): boolean {
  const { disk } = fileSystemOf(life);
  return !isAbstract(name) && onHost(disk, () => existsSync(disk.own(name)));
}

/** Returns the function that removes the socket again, or libuv's error number. */
export function bindUnixSocket(life: Life, path: string, port: number): ((removesFile: boolean) => void) | number {
  const [name, ports, uv] = [fullName(path), portsOf(life.root), binding<Uv>('uv')];
  const { disk, files } = fileSystemOf(life);
  if (isAbstract(name) ? ports.has(name) : hasFile(life, name)) return uv.UV_EADDRINUSE;
  try {
    if (!isAbstract(name)) onHost(disk, () => files.close(files.open(name, constants.O_WRONLY | constants.O_CREAT)));
  } catch {
    // libuv reports a missing folder like this.
    return uv.UV_EACCES;
  }
  ports.set(name, port);
  return (removesFile) => {
    ports.delete(name);
    if (removesFile && hasFile(life, name)) onHost(disk, () => files.unlink(name));
  };
}

/** The loopback port behind a path, or libuv's error number, which is negative. */
export function portOfUnixSocket(life: Life, path: string): number {
  const [name, uv] = [fullName(path), binding<Uv>('uv')];
  if (!isAbstract(name) && !hasFile(life, name)) return uv.UV_ENOENT;
  return portsOf(life.root).get(name) ?? uv.UV_ECONNREFUSED;
}
