/** Looks into the namespaces of an instance from outside: whether its threads compute, and where they listen. */

import { closeSync, constants, openSync, readFileSync, readlinkSync, readSync } from 'node:fs';
import { endianness } from 'node:os';
import { join } from 'node:path';
import { attempt } from '../../../base/node/attempt.ts';
import { namesIn, readText } from '../../../base/node/optional-files.ts';
import type { Endpoint } from '../program.ts';

/** The shell that collects orphans. The agent is its first child. */
const FIRST_PID = 1;
const AGENT_PID = 2;
/** Among the fields of a `stat` file after the name. */
const THREAD_COUNT = 17;
const LISTEN = /^ *\d+: ([\dA-F]+):([\dA-F]{4}) \S+ 0A /gm;
const CONNECTED = /^ *\d+: [\dA-F]+:([\dA-F]{4}) \S+ 01(?: +\S+){5} +(\d+)/gm;
const SHARED_MAPPING = /^\S+ rw.s \S+ \S+ \S+ +(\/.*)$/gm;

function hostOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex');
  if (endianness() === 'LE') bytes.swap32();
  if (bytes.every((byte) => byte === 0)) return bytes.length === 4 ? '127.0.0.1' : '::1';
  const isMapped = bytes.length === 16 && bytes.readUInt16BE(10) === 0xffff;
  return bytes.length === 4 || isMapped ? bytes.subarray(-4).join('.') : bytes.toString('hex').replace(/(.{4})(?!$)/g, '$1:');
}

export class ProcessView {
  /** Prefix a path with this to reach the file as the processes see it. */
  readonly root: string;
  readonly #pid: number;
  /** The /proc of the namespaces. */
  readonly #proc: string;
  readonly #line = Buffer.alloc(512);
  /** The open `stat` files, by their paths. */
  #files = new Map<string, number>();

  /** `pid` is that of any process in the namespaces, as Lightcone sees it. */
  constructor(pid: number) {
    this.#pid = pid;
    this.root = join('/proc', String(pid), 'root');
    this.#proc = join(this.root, 'proc');
  }

  /**
   * The threads that run, or wait for a core, a disk or the clock supervisor. On a loaded machine, silence on the wire does not show that.
   */
  busyThreads(): readonly string[] {
    const proc = this.#proc;
    const earlier = this.#files;
    this.#files = new Map();
    const busy: string[] = [];
    const look = (path: string): readonly string[] => {
      const fields = this.#read(`${proc}/${path}/stat`, earlier);
      if (fields[0] === 'R' || fields[0] === 'D' || fields[0] === 't') busy.push(path);
      return fields;
    };
    for (const pid of namesIn(proc).filter((name) => Number(name) > FIRST_PID)) {
      if (!(Number(look(pid)[THREAD_COUNT]) > 1) || Number(pid) === AGENT_PID) continue;
      for (const thread of namesIn(`${proc}/${pid}/task`)) if (thread !== pid) look(`${pid}/task/${thread}`);
    }
    for (const file of earlier.values()) closeSync(file);
    return busy;
  }

  #read(path: string, earlier: Map<string, number>): readonly string[] {
    try {
      const file = earlier.get(path) ?? openSync(path, 'r');
      earlier.delete(path);
      this.#files.set(path, file);
      const text = this.#line.toString('latin1', 0, readSync(file, this.#line, 0, this.#line.length, 0));
      return text.slice(text.lastIndexOf(')') + 2).split(' ', THREAD_COUNT + 1);
    } catch {
      return [];
    }
  }

  /** The folders in /proc of the commands' processes. */
  get processFolders(): readonly string[] {
    return namesIn(this.#proc).flatMap((pid) => (Number(pid) > AGENT_PID ? `${this.#proc}/${pid}` : []));
  }

  #descriptors(): readonly { readonly path: string; readonly info: string }[] {
    return this.processFolders.flatMap((folder) =>
      namesIn(`${folder}/fd`).flatMap((fd) => {
        const path = attempt(() => readlinkSync(`${folder}/fd/${fd}`));
        return path?.startsWith('/') === true ? { path, info: `${folder}/fdinfo/${fd}` } : [];
      }),
    );
  }

  /** Whether a process has loaded a program or a library whose path matches. */
  hasLoaded(path: RegExp): boolean {
    return this.processFolders.some((folder) => path.test(readText(`${folder}/maps`) ?? ''));
  }

  /** The paths of the files that the processes have open. */
  openFiles(): readonly string[] {
    return this.#descriptors().map(({ path }) => path);
  }

  hasEventLoop(pid: number): boolean {
    const folder = `${this.#proc}/${pid}/fd`;
    return namesIn(folder).some((fd) => attempt(() => readlinkSync(`${folder}/${fd}`)) === 'anon_inode:[eventpoll]');
  }

  /** The files that the processes can write through shared memory. */
  mappedFiles(): readonly string[] {
    return this.processFolders.flatMap((folder) =>
      Array.from((readText(`${folder}/maps`) ?? '').matchAll(SHARED_MAPPING), ([, path = '']) => path),
    );
  }

  /** The files that the processes read and write at any position, through a descriptor or through memory. */
  filesOpenForUpdate(): readonly string[] {
    const { O_RDWR, O_APPEND } = constants;
    const flagsIn = (info: string): number => Number.parseInt(/^flags:\s*(\d+)/m.exec(readText(info) ?? '')?.[1] ?? '0', 8);
    return [
      ...this.#descriptors().flatMap(({ path, info }) => ((flagsIn(info) & (O_RDWR | O_APPEND)) === O_RDWR ? path : [])),
      ...this.mappedFiles(),
    ];
  }

  /** Changes when a TCP socket begins to listen, and is cheap to read. */
  readSocketCounts(): string {
    const inUse = ['sockstat', 'sockstat6'].map((name) => readText(`/proc/${this.#pid}/net/${name}`)?.match(/^TCP6?: inuse \d+/m));
    return `${inUse} ${this.countOfTcp('CurrEstab')}`;
  }

  /** Takes milliseconds, because the kernel walks a table whose size follows the machine's memory. */
  #readSocketTables(): string {
    const tables = namesIn(`/proc/${this.#pid}/net`).filter((name) => name === 'tcp' || name === 'tcp6');
    return tables.map((name) => readFileSync(`/proc/${this.#pid}/net/${name}`, 'latin1')).join('');
  }

  listeningEndpoints(): readonly Endpoint[] {
    const sockets = this.#readSocketTables().matchAll(LISTEN);
    return Array.from(sockets, ([, host = '', port = '']) => ({ host: hostOf(host), port: Number.parseInt(port, 16) }));
  }

  /** The inodes of the connected sockets with this local port. */
  socketInodesAt(port: number): readonly number[] {
    return [...this.#readSocketTables().matchAll(CONNECTED)].flatMap(([, own, inode]) =>
      Number(`0x${own}`) === port ? Number(inode) : [],
    );
  }

  /** A counter of the namespace: the connections that were refused or are open, or the segments that were sent. */
  countOfTcp(name: 'AttemptFails' | 'CurrEstab' | 'OutSegs'): number {
    const lines = readText(`/proc/${this.#pid}/net/snmp`)?.match(/^Tcp: .*/gm) ?? [];
    const [names = [], values = []] = lines.map((line) => line.split(' '));
    return Number(values[names.indexOf(name)] ?? 0);
  }

  close(): void {
    for (const file of this.#files.values()) closeSync(file);
    this.#files.clear();
  }
}
