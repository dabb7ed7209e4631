/**
 * Takes a program of Emscripten back to the state in which it was: its memory, and the files that it keeps in JavaScript.
 * Only what differs is written.
 */

type Fields = { [name: string]: unknown };

interface FileNode {
  readonly mode: number;
  contents?: Uint8Array | { [name: string]: FileNode } | null;
}
interface Stream {
  readonly shared: Fields;
}

interface Files {
  readonly root: FileNode & { readonly mount: { readonly mounts: readonly { readonly root: FileNode }[] } };
  readonly streams: (Stream | null | undefined)[];
  readonly nameTable: unknown[];
  nextInode: number;
  lookupPath(path: string): { readonly node: { readonly rdev: number } };
  getDevice(rdev: number): { readonly stream_ops: { read: ReadDevice } };
}
type ReadDevice = (stream: unknown, buffer: Uint8Array, offset: number, length: number) => number;

export interface Machine {
  readonly FS: Files;
  readonly HEAPU8: Uint8Array;
}

const PAGE = 65_536;
const EMPTY = Buffer.alloc(PAGE);

const view = (bytes: Uint8Array, from = 0, size = bytes.length): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset + from, size);

function memoryOf(machine: Machine): () => void {
  const page = (i: number): Buffer => view(machine.HEAPU8, i * PAGE, PAGE);
  const count = (): number => machine.HEAPU8.length / PAGE;
  const pages = Array.from({ length: count() }, (_, i) => (page(i).equals(EMPTY) ? EMPTY : Buffer.from(page(i))));
  return () => {
    for (let i = 0; i < count(); i++) {
      const was = pages[i] ?? EMPTY;
      if (!page(i).equals(was)) was.copy(page(i));
    }
  };
}

/** How to put back one file or folder. */
function contentsOf(node: FileNode): () => void {
  const fields = { ...node };
  const { contents } = node;
  if (!ArrayBuffer.isView(contents)) return () => Object.assign(node, fields, contents ? { contents: { ...fields.contents } } : {});
  const bytes = Buffer.from(contents);
  fields.contents = contents;
  return () => {
    Object.assign(node, fields);
    if (!view(contents).equals(bytes)) contents.set(bytes);
  };
}

function filesOf({ FS }: Machine): () => void {
  const known = new Map<FileNode, () => void>();
  const visit = (node: FileNode): void => {
    if (known.has(node)) return;
    known.set(node, contentsOf(node));
    if (node.contents && !ArrayBuffer.isView(node.contents)) for (const child of Object.values(node.contents)) visit(child);
  };
  for (const { root } of [{ root: FS.root }, ...FS.root.mount.mounts]) visit(root);
  const streams = [...FS.streams];
  const states = streams.flatMap((stream) => (stream ? [[stream, { ...stream }, { ...stream.shared }] as const] : []));
  const names = [...FS.nameTable];
  const { nextInode } = FS;
  return () => {
    for (const putBack of known.values()) putBack();
    FS.streams.splice(0, FS.streams.length, ...streams);
    for (const [stream, fields, shared] of states) {
      Object.assign(stream, fields);
      Object.assign(stream.shared, shared);
    }
    FS.nameTable.splice(0, FS.nameTable.length, ...names);
    FS.nextInode = nextInode;
  };
}

/** Emscripten keeps random bytes for later, where nothing could take them back: here each is drawn when it is read. */
function drawRandomBytes({ FS }: Machine): void {
  for (const path of ['/dev/random', '/dev/urandom'])
    FS.getDevice(FS.lookupPath(path).node.rdev).stream_ops.read = (_, buffer, offset, length) => {
      crypto.getRandomValues(view(buffer, offset, length));
      return length;
    };
}

/** Returns what takes `machine` back to how it is now. */
export function firstState(machine: Machine): () => void {
  drawRandomBytes(machine);
  const parts = [memoryOf(machine), filesOf(machine)];
  return () => {
    for (const putBack of parts) putBack();
  };
}
