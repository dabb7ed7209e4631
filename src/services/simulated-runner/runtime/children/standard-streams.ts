/** Connects the standard input, output and error of a child process to what its parent has named in `stdio`. */
import fs from 'node:fs';
import net from 'node:net';
import { fileSystemOf, onHost } from '../disk/file-system.ts';
import { type Life, perLife, refuse, type Sink } from '../process/life.ts';
import { PipeHandle } from './pipe-handle.ts';

/** One entry of `stdio`, as Node.js hands it to libuv. */
export interface StdioEntry {
  readonly type: 'ignore' | 'pipe' | 'overlapped' | 'inherit' | 'fd' | 'wrap';
  readonly handle?: unknown;
  readonly fd?: number;
  readonly ipc?: boolean;
}

type Standard = 0 | 1 | 2;

/** The standard streams of a process that are pipes, and those that are files of the node. */
const pipesOf = perLife(() => new Map<number, PipeHandle>());
const filesOf = perLife(() => new Map<number, string>());

const discard: Sink = () => undefined;
const bytesOf = (data: string | Uint8Array): Uint8Array => Buffer.from(data);

/** Call it before the child is started. Throws LC_NOT_SIMULATED. */
export function refuseOtherStreams(parent: Life, stdio: readonly StdioEntry[]): void {
  if (stdio.some(({ type, ipc }, fd) => fd > 2 && type !== 'ignore' && ipc !== true))
    throw refuse(parent.name, 'a child process with more than the three standard streams', 'send messages over `ipc` instead');
  if (stdio.some(({ type, handle }) => type === 'wrap' && !(handle instanceof PipeHandle)))
    throw refuse(parent.name, 'a socket as a standard stream of a child process', "use 'pipe', and pipe the socket to that stream");
}

function usePipe(child: Life, fd: Standard, pipe: PipeHandle): void {
  pipesOf(child).set(fd, pipe);
  if (fd !== 0) child.stdio[fd] = Object.assign((data: string | Uint8Array) => pipe.send(bytesOf(data)), { end: () => pipe.sendEnd() });
  else {
    const options = { handle: pipe, readable: true, writable: false, manualStart: true };
    child.stdio.stdin = () => {
      const socket = new net.Socket(options);
      // As in Node.js, a paused standard input does not keep the process alive.
      return socket.on('pause', () => process.nextTick(() => socket.readableFlowing || stopReading(socket, pipe)));
    };
    child.stdio.readSync = (into) => pipe.readSync(into);
  }
}

function stopReading(socket: net.Socket, pipe: PipeHandle): void {
  pipe.readStop();
  (Reflect.get(socket, '_readableState') as { reading: boolean }).reading = false;
}

/** The child opens the file anew, so its output is appended and its input begins at the start. */
function useFile(child: Life, fd: Standard, path: string): void {
  filesOf(child).set(fd, path);
  const { files, disk } = fileSystemOf(child);
  const own = onHost(disk, () => files.open(path, fd === 0 ? fs.constants.O_RDONLY : fs.constants.O_WRONLY | fs.constants.O_APPEND));
  if (fd === 0) {
    child.stdio.stdin = () => fs.createReadStream(path, { fd: own, autoClose: false });
    child.stdio.readSync = (into) => files.read(own, into, 0, into.length, null);
  } else child.stdio[fd] = (data) => void onHost(disk, () => files.writeBuffer(own, bytesOf(data), 0, Buffer.byteLength(data), null));
}

function inherit(child: Life, fd: Standard, parent: Life, fdOfParent: number): void {
  const pipe = pipesOf(parent.process).get(fdOfParent);
  const path = fdOfParent > 2 ? fileSystemOf(parent).files.pathOf(fdOfParent) : filesOf(parent.process).get(fdOfParent);
  if (pipe !== undefined) usePipe(child, fd, pipe.duplicateFor(child));
  else if (path !== undefined) useFile(child, fd, path);
  else if (fd !== 0 && parent.process.stdio[fdOfParent === 2 ? 2 : 1] === discard) child.stdio[fd] = discard;
}

/** Returns the child's end of the channel for messages, or null. */
export function connectStreams(child: Life, parent: Life, stdio: readonly StdioEntry[]): PipeHandle | null {
  let channel: PipeHandle | null = null;
  for (const [index, { type, handle, fd: fdOfParent, ipc }] of stdio.entries()) {
    const fd = index as Standard;
    if (ipc === true) channel = Object.assign((handle as PipeHandle).connectTo(child), { fd: index });
    else if (type === 'wrap') usePipe(child, fd, (handle as PipeHandle).duplicateFor(child));
    else if (handle instanceof PipeHandle) usePipe(child, fd, handle.connectTo(child));
    else if (fdOfParent !== undefined) inherit(child, fd, parent, fdOfParent);
    else if (fd === 1 || fd === 2) child.stdio[fd] = discard;
  }
  return channel;
}
