/**
 * Finds the stack of the goroutine that waits for a response on a connection. Go makes raw syscalls, which bypass LD_PRELOAD.
 *
 * 1. The kernel lists, for each epoll descriptor, the watched sockets and the 64-bit user data of each.
 * 2. In Go, that user data points to a `pollDesc`, which points to the goroutine that waits to read.
 * 3. The frame pointers of that goroutine lead to its return addresses.
 *
 * Each pointer is checked before it is used, so an unknown version of Go gets no lines instead of wrong lines.
 */
import { readlinkSync } from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import { getOrCreate } from '../../../base/core/index.ts';
import { attempt } from '../../../base/node/attempt.ts';
import { namesIn, readText } from '../../../base/node/optional-files.ts';
import type { Position } from '../../experiments/index.ts';
import type { ProcessView } from '../fence/process-view.ts';
import { waitBlocking } from './blocking-wait.ts';
import { findGoModule, GoTables } from './go-tables.ts';
import { ProcessMemory } from './process-memory.ts';

const MOST_FRAMES = 200;
const LONGEST_WAIT_MS = 1000;
const WRITABLE_MAPPING = /^([\da-f]+)-([\da-f]+) rw-p \S+ \S+ \S+ +(\/.*)$/gm;
const WATCHED_SOCKET = /^tfd: +(\d+) .* data: +([\da-f]+) .* ino:([\da-f]+)/gm;
/** How Go versions pack a `pollDesc` pointer into epoll's user data: the left shift, and the number of alignment bits. */
const PACKINGS = [
  [15n, 9n],
  [16n, 9n],
  [16n, 3n],
  [0n, 0n],
] as const;
/** Word indexes in a `pollDesc`, and in a goroutine. The saved frame pointer is the goroutine's last word that points into its stack. */
const POLL = { fd: 1, size: 6 };
const GOROUTINE = { pc: 8, self: 9, size: 14 };
const LIBRARY = /@v\d|(^|\/)vendor\//;
/** Marks the files of sqlc, ent and other generators, where a fix would not last. */
const GENERATED = /^\/\/ Code generated .* DO NOT EDIT\.$/m;

interface GoProcess {
  /** The process's folder in /proc. */
  readonly folder: string;
  readonly memory: ProcessMemory;
  readonly tables: GoTables;
}

function openGoProcess(folder: string): GoProcess | undefined {
  const executable = readlinkSync(`${folder}/exe`);
  const mappings = [...(readText(`${folder}/maps`) ?? '').matchAll(WRITABLE_MAPPING)].filter(([, , , path]) => path === executable);
  const memory = new ProcessMemory(folder);
  const module = findGoModule(
    memory,
    mappings.map(([, start, end]) => [Number(`0x${start}`), Number(`0x${end}`)]),
  );
  if (module !== undefined) return { folder, memory, tables: new GoTables(memory, module) };
  memory.close();
  return undefined;
}

function findPollDescriptor({ folder, memory }: GoProcess, inode: number): number | undefined {
  const polls = namesIn(`${folder}/fd`).filter((fd) => attempt(() => readlinkSync(`${folder}/fd/${fd}`)) === 'anon_inode:[eventpoll]');
  const watched = polls.flatMap((fd) => [...(readText(`${folder}/fdinfo/${fd}`) ?? '').matchAll(WATCHED_SOCKET)]);
  const [, fd, word] = watched.find(([, , , each]) => Number(`0x${each}`) === inode) ?? [];
  if (word === undefined) return undefined;
  const addresses = PACKINGS.map(([shift, alignment]) => Number((BigInt(`0x${word}`) >> (shift + alignment)) << alignment));
  return addresses.find((address) => memory.wordsAt(address, POLL.size)[POLL.fd] === Number(fd));
}

/** Returns the return addresses, the innermost first. Undefined while no goroutine waits. */
function readWaitingStack(memory: ProcessMemory, descriptor: number): readonly number[] | undefined {
  const wordsOf = (address: number): readonly number[] => memory.wordsAt(address, GOROUTINE.size);
  const goroutine = memory.wordsAt(descriptor, POLL.size).find((address) => address > 0 && wordsOf(address)[GOROUTINE.self] === address);
  if (goroutine === undefined) return undefined;
  const words = wordsOf(goroutine);
  const [low = 0, high = 0] = words;
  const addresses = [words[GOROUTINE.pc] ?? 0];
  for (let frame = words.findLast((word) => word >= low && word < high) ?? 0; frame >= low && addresses.length < MOST_FRAMES; ) {
    const [caller = 0, address = 0] = memory.wordsAt(frame, 2);
    addresses.push(address);
    frame = caller > frame && caller < high ? caller : 0;
  }
  return addresses;
}

/** `-trimpath` replaces the folder of the project's module by the module's name. */
function restorePath(path: string, folders: readonly string[]): string | undefined {
  if (isAbsolute(path)) return path;
  const modules = folders.map((folder) => ({ folder, name: /^module\s+"?([^\s"]+)/m.exec(readText(join(folder, 'go.mod')) ?? '')?.[1] }));
  const module = modules.find(({ name }) => path.startsWith(`${name}/`));
  return module && join(module.folder, path.slice(module.name?.length));
}

export class GoStacks {
  readonly #view: ProcessView;
  readonly #processes = new Map<string, GoProcess | null>();
  /** For each path in the tables, the project's source file. Null for the files of libraries and generators. */
  readonly #ownFiles = new Map<string, string | null>();

  constructor(view: ProcessView) {
    this.#view = view;
  }

  /** Returns the project's own positions. Call it before the request on that connection is answered. */
  positionsOf(clientPort: number): readonly Position[] {
    const processes = this.#view.processFolders.flatMap(
      (folder) => getOrCreate(this.#processes, folder, () => attempt(() => openGoProcess(folder)) ?? null) ?? [],
    );
    const inodes = processes.length === 0 ? [] : this.#view.socketInodesAt(clientPort);
    for (const each of processes) {
      const [descriptor] = inodes.flatMap((inode) => findPollDescriptor(each, inode) ?? []);
      if (descriptor === undefined) continue;
      // The goroutine has only just sent its request, and may not be blocked yet.
      const read = (): readonly number[] | undefined => readWaitingStack(each.memory, descriptor);
      const addresses = waitBlocking(() => read() ?? (this.#view.busyThreads().length > 0 ? undefined : (read() ?? [])), LONGEST_WAIT_MS);
      return attempt(() => this.#ownPositionsOf(each, addresses ?? [])) ?? [];
    }
    return [];
  }

  #ownPositionsOf({ folder, tables }: GoProcess, addresses: readonly number[]): readonly Position[] {
    const positions = addresses.flatMap((address) => tables.positionsOf(address));
    // A blocked goroutine's top frame is in `runtime/proc.go`, which locates the standard library.
    const standardLibrary = `${dirname(dirname(positions[0]?.path ?? ''))}/`;
    const findOwnFile = (path: string): string | null => {
      if ((isAbsolute(path) && path.startsWith(standardLibrary)) || LIBRARY.test(path)) return null;
      const file = restorePath(path, [readlinkSync(`${folder}/cwd`), process.cwd()]);
      return file === undefined || GENERATED.test(readText(file) ?? '') ? null : file;
    };
    return positions.flatMap((position) => {
      const path = getOrCreate(this.#ownFiles, position.path, () => findOwnFile(position.path));
      return path === null ? [] : { ...position, path };
    });
  }

  close(): void {
    for (const each of this.#processes.values()) each?.memory.close();
  }
}
