/** Finds the lines of an instance's code that have sent a statement or an outside call. */

import { mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseJson } from '../../../base/core/index.ts';
import { type Position, type SourceFrame, SourcePlaces } from '../../experiments/index.ts';
import type { Exchange } from '../../wire/index.ts';
import { withFilesAt } from '../files/redirect.ts';
import type { Variables } from '../program.ts';
import { preloadScript, TRACED_BYTES, type TracedWrite } from './preload.ts';
import { pythonPreloadScript } from './python-preload.ts';
import { positionInComments, sourceInComments } from './sql-comments.ts';

const MOST_FILES = 2;
const MOST_WRITES = 200;

/** Where a step comes from. */
export interface StepOrigin {
  /** As in a `ServiceStep`. */
  readonly source?: string | undefined;
  /** Only while the instance is traced. The innermost frame comes first. */
  readonly stack?: readonly SourceFrame[];
}

export class Sources {
  /** Frames of the scripts in this folder are left out. */
  readonly folder: string;
  readonly #script: string;
  readonly #marker: string;
  readonly #log: string;
  readonly #filesRoot: string;
  readonly #places = new SourcePlaces();
  /** Null while nothing is traced. */
  #writes: TracedWrite[] | null = null;
  #readBytes = 0;

  /** `parent` is the folder of the instance. `filesRoot` leads to its files, among them the source maps that `setup` has built. */
  constructor(parent: string, filesRoot = '') {
    this.#filesRoot = filesRoot;
    mkdirSync(join(parent, 'sources', 'switch'), { recursive: true });
    const folder = realpathSync(join(parent, 'sources'));
    this.folder = folder;
    this.#script = join(folder, 'preload.cjs');
    this.#marker = join(folder, 'switch', 'on');
    this.#log = join(folder, 'writes.jsonl');
    writeFileSync(this.#script, preloadScript(folder, this.#marker, this.#log));
    writeFileSync(join(folder, 'sitecustomize.py'), pythonPreloadScript(folder, this.#marker, this.#log));
  }

  withPreload(env: Variables): Variables {
    return {
      ...env,
      NODE_OPTIONS: `${env.NODE_OPTIONS ?? ''} --require ${JSON.stringify(this.#script)}`.trim(),
      PYTHONPATH: [this.folder, env.PYTHONPATH].filter(Boolean).join(delimiter),
    };
  }

  /** Tracing makes a process of Node.js several times slower. */
  startTracing(): void {
    [this.#writes, this.#readBytes] = [[], 0];
    for (const path of [this.#log, this.#marker]) writeFileSync(path, '');
  }

  stopTracing(): void {
    this.#writes = null;
    rmSync(this.#marker, { force: true });
  }

  /** Call it as soon as the bytes of a request have arrived, so that no later write of the same bytes is taken for them. */
  of(bytes: Buffer, exchange?: Exchange): StepOrigin {
    const stack = this.#framesOf(this.#tracedStackOf(bytes));
    const firsts = stack.filter((frame, i) => stack.findIndex(({ file }) => file === frame.file) === i).slice(0, MOST_FILES);
    if (stack.length > 0) return { source: firsts.map(({ file, line }) => `${file}:${line}`).join(', from '), stack };
    const [sql] = exchange?.whole?.includes('/*') === true ? [parseJson(exchange.whole)].flat() : [];
    if (typeof sql !== 'string') return {};
    const position = this.#writes === null ? null : positionInComments(sql, process.cwd());
    return { source: sourceInComments(sql), ...(position !== null && { stack: this.#framesOf([position]) }) };
  }

  #framesOf(positions: readonly Position[]): readonly SourceFrame[] {
    return positions.length === 0 ? [] : withFilesAt(this.#filesRoot, () => this.#places.framesOf(positions));
  }

  #tracedStackOf(bytes: Buffer): readonly Position[] {
    if (this.#writes === null) return [];
    const unread = readFileSync(this.#log).subarray(this.#readBytes);
    const whole = unread.subarray(0, unread.lastIndexOf('\n') + 1);
    this.#readBytes += whole.length;
    const added = String(whole)
      .split('\n')
      .flatMap((line) => (parseJson(line) as TracedWrite | undefined) ?? []);
    this.#writes = [...this.#writes, ...added].slice(-MOST_WRITES);
    // A driver may write a request in pieces, or several requests at once. The longest piece says most.
    const sent = bytes.toString('latin1');
    const overlapOf = ({ text }: TracedWrite): number =>
      sent.includes(text) ? text.length : text.includes(sent.slice(0, TRACED_BYTES)) ? sent.length : 0;
    const longest = Math.max(1, ...this.#writes.map(overlapOf));
    const frames = this.#writes.findLast((write) => overlapOf(write) === longest)?.frames ?? [];
    return frames.map((frame) => {
      const [, file = '', line, column] = /^(.*):(\d+):(\d+)$/.exec(frame) ?? [];
      return { path: file.startsWith('file:') ? fileURLToPath(file) : file, line: Number(line), column: Number(column) };
    });
  }
}
