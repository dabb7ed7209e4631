/**
 * Turns the return addresses of a Go program (1.20 or newer) into source lines. It reads the tables that Go keeps for its own panics,
 * so a stripped binary works too. The layouts are `moduledata`, `_func` and `inlinedCall` in the `runtime` package of Go.
 */
import type { Position } from '../../experiments/index.ts';
import { type ProcessMemory, WORD } from './process-memory.ts';

const MAGIC = 0xfffffff1;
/** The function names follow the header of the tables within this many bytes. */
const LONGEST_HEADER = 256;
/** Word indexes in `moduledata`. The tables are slices: an address, a length and a capacity. */
const MODULE = { names: 1, units: 4, files: 7, values: 10, functions: 13, index: 16, text: 22 };
/**
 * Word indexes for finding `moduledata.gofunc`, the base address of the inline trees. Go 1.27 moved that field.
 * The word after `types` identifies the layout: it is an address up to Go 1.26, and a length since Go 1.27.
 */
const GOFUNC = { types: 37, untilGo126: 40, sinceGo127: 43 };
/** Byte offsets in `_func`. */
const FUNCTION = { file: 20, line: 24, tableCount: 28, unit: 32, dataCount: 43, tables: 44 };
const INLINE = { table: 2, data: 3, size: 16, name: 4, parent: 8 };

/** `ranges` are the writable parts of the executable. Returns the words of `moduledata`, or undefined for a program in another language. */
export function findGoModule(memory: ProcessMemory, ranges: readonly (readonly [number, number])[]): readonly number[] | undefined {
  for (const [start, end] of ranges) {
    const words = memory.wordsAt(start, (end - start) / WORD);
    const at = words.findIndex((header, i) => {
      const distance = (words[i + MODULE.names] ?? 0) - header;
      return distance > 0 && distance <= LONGEST_HEADER && memory.bytesAt(header, 4).readUInt32LE() === MAGIC;
    });
    if (at >= 0) return memory.wordsAt(start + at * WORD, GOFUNC.sinceGo127 + 1);
  }
  return undefined;
}

export class GoTables {
  readonly #memory: ProcessMemory;
  readonly #module: readonly number[];
  readonly #tables: Record<'names' | 'units' | 'files' | 'values' | 'functions' | 'index', Buffer>;
  /** The size of the shortest instruction. */
  readonly #quantum: number;

  constructor(memory: ProcessMemory, module: readonly number[]) {
    this.#memory = memory;
    this.#module = module;
    const slice = (at: number, size = 1): Buffer => memory.bytesAt(module[at] ?? 0, (module[at + 1] ?? 0) * size);
    this.#tables = {
      names: slice(MODULE.names),
      units: slice(MODULE.units, 4),
      files: slice(MODULE.files),
      values: slice(MODULE.values),
      functions: slice(MODULE.functions),
      index: slice(MODULE.index, 8),
    };
    this.#quantum = memory.bytesAt(module[0] ?? 0, 8).readUInt8(6);
  }

  /** Returns the call before a return address, followed by the calls through which it was inlined. */
  positionsOf(returnAddress: number): readonly Position[] {
    const { index, functions, units, files } = this.#tables;
    const address = returnAddress - 1 - (this.#module[MODULE.text] ?? 0);
    let [low, high] = [0, index.length / 8 - 1];
    if (address < 0 || address >= index.readUInt32LE(high * 8)) return [];
    while (high - low > 1) {
      const middle = (low + high) >> 1;
      if (index.readUInt32LE(middle * 8) <= address) low = middle;
      else high = middle;
    }
    const [entry, header] = [index.readUInt32LE(low * 8), functions.subarray(index.readUInt32LE(low * 8 + 4))];
    const positions: Position[] = [];
    for (let offset: number | undefined = address - entry; offset !== undefined; offset = this.#inliningCallOf(header, offset)) {
      const name = units.readUInt32LE(4 * (header.readUInt32LE(FUNCTION.unit) + this.#valueAt(header, FUNCTION.file, offset)));
      const path = files.toString('utf8', name, files.indexOf(0, name));
      positions.push({ path, line: this.#valueAt(header, FUNCTION.line, offset), column: 1 });
    }
    return positions;
  }

  /** Returns the offset of the call that was replaced by the inlined code at `offset`. Undefined if that code is not inlined. */
  #inliningCallOf(header: Buffer, offset: number): number | undefined {
    const tableCount = header.readUInt32LE(FUNCTION.tableCount);
    if (tableCount <= INLINE.table || header.readUInt8(FUNCTION.dataCount) <= INLINE.data) return undefined;
    const indexAt = (at: number): number => this.#valueAt(header, FUNCTION.tables + 4 * INLINE.table, at);
    const index = indexAt(offset);
    if (index < 0) return undefined;
    const tree = header.readUInt32LE(FUNCTION.tables + 4 * (tableCount + INLINE.data));
    const [types = 0, afterTypes = 0] = this.#module.slice(GOFUNC.types);
    const base = this.#module[afterTypes >= types ? GOFUNC.untilGo126 : GOFUNC.sinceGo127] ?? 0;
    const call = this.#memory.bytesAt(base + tree + index * INLINE.size, INLINE.size);
    const [name, parent] = [call.readUInt32LE(INLINE.name), call.readUInt32LE(INLINE.parent)];
    // A valid entry has a function name, and a parent that comes earlier in the same tree.
    const hasParent = this.#valueAt(header, FUNCTION.line, parent) > 0 && indexAt(parent) < index;
    if (call.readUInt32LE() > 0xff || this.#tables.names[name - 1] !== 0 || !hasParent)
      throw new Error('unknown layout of the inline tree');
    return parent;
  }

  /** Looks up a code offset in a function's pc-value table, which holds pairs of varints: a value delta and a pc delta. */
  #valueAt(header: Buffer, field: number, offset: number): number {
    const { values } = this.#tables;
    let at = header.readUInt32LE(field);
    const readVarint = (): number => {
      const byte = values.readUInt8(at++);
      return byte < 0x80 ? byte : byte - 0x80 + 0x80 * readVarint();
    };
    for (let value = -1, end = 0; at > 0 && (end === 0 || values[at] !== 0); ) {
      const change = readVarint();
      value += change % 2 === 0 ? change / 2 : -(change + 1) / 2;
      end += readVarint() * this.#quantum;
      if (offset < end) return value;
    }
    return -1;
  }
}
