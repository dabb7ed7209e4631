/** What the processes of an instance print. It goes to a file, which is read only when something has failed. */
import { closeSync, fstatSync, openSync, readSync, statSync, truncateSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import { oneLine } from '../../wire/index.ts';

const READ_BYTES = 65_536;
const MOST_KEPT_BYTES = 2 ** 20;
const SHOWN_LINES = 15;
const LONGEST_LINE = 300;
/** How Node.js, Python, Java, Go, PHP and Ruby name the error that ends a process. Java prints the root cause last. */
const ERROR_LINE =
  /^(?:(?:Caused by: )?[\w.$]*(?:Error|Exception)\b|error: |Exception in thread|panic:|(?:PHP )?Fatal error)|\(\w+(?:::\w+)*(?:Error|Exception)\)$/;
const JAVA_FRAME = /^\t(at |\.\.\. \d+ )/;
/** What process managers and loggers put before a line: `[api] `, `web.1 | `, `api:start: `, or a time. */
const PREFIX = /^(?:\s*(?:\[[^\]]*\]:?|[\w.-]+ +\||[\w@/-]+[: ](?:start|dev)[\w:-]*:|\d[\d:./TZ+,-]{7,}) )+\s*/;
/** Any other line that reports an error, but no frame of a stack, and not the summary of a package manager. */
const COMPLAINT = /^(?!\s*(at |from |File "|#\d|npm |throw |raise )).*((?<!_)(error|exception|fatal)\b|not found|refused)/i;
/** The errors that the fence's copy-on-write layer can cause, as Node.js, glibc and musl name them. */
const LAYER_ERRORS: readonly (readonly [RegExp, string])[] = [
  [
    /\bEROFS\b|read-only file system/i,
    'In the fence, a place that can have no copy-on-write layer is read-only: keep the project and TMPDIR on a disk of Linux, such as ext4',
  ],
  [
    /\bEOVERFLOW\b|value too large for (defined )?data type/i,
    'In the fence, that path is read-only because it or a folder above it has another owner or group: give it your own with chown',
  ],
  [
    /\bEXDEV\b|cross-device link/i,
    'In the fence, a folder that existed before cannot be renamed, nor a file across mounts: let `setup` make that folder anew, or use $TMPDIR',
  ],
];

export class Output {
  readonly path: string;
  #position = 0;

  constructor(path: string) {
    this.path = path;
    closeSync(openSync(path, 'a'));
  }

  /** The lines that were printed since the previous call, or the end of them. With `keeps`, the next call returns them again. */
  take({ keeps = false } = {}): readonly string[] {
    const { text, size } = this.readEnd(this.#position);
    if (!keeps) this.#position = size;
    const lines = stripVTControlCharacters(text).split('\n');
    return lines.filter((line) => line.trim() !== '');
  }

  /** The end of the file, but nothing before `position`. */
  readEnd(position = 0): { readonly text: string; readonly size: number } {
    const file = openSync(this.path, 'r');
    try {
      const { size } = fstatSync(file);
      const bytes = Buffer.alloc(Math.max(0, Math.min(READ_BYTES, size - position)));
      readSync(file, bytes, 0, bytes.length, size - bytes.length);
      return { text: String(bytes), size };
    } finally {
      closeSync(file);
    }
  }

  /** Empties the file if it is too large. Its writers use append mode, so they continue at the start. */
  limitSize(): void {
    if (statSync(this.path).size <= MOST_KEPT_BYTES) return;
    truncateSync(this.path);
    this.#position = 0;
  }
}

export function errorIn(lines: readonly string[]): string | undefined {
  const line = lines.findLast((each) => ERROR_LINE.test(each) || ERROR_LINE.test(each.replace(PREFIX, '')));
  return line && oneLine(line, LONGEST_LINE);
}

/** The line that best says why something has failed, in any format. */
export function complaintIn(lines: readonly string[]): string | undefined {
  const line = errorIn(lines) ?? lines.findLast((each) => /\[(error|fatal)\]/i.test(each) || COMPLAINT.test(each.replace(PREFIX, '')));
  return line && oneLine(line, LONGEST_LINE);
}

/** The line with an error of the layer, which names the path, and what to do about it. */
export function explainLayerError(lines: readonly string[]): string | undefined {
  return LAYER_ERRORS.flatMap(([pattern, advice]) => {
    const line = lines.find((each) => pattern.test(each));
    return line === undefined ? [] : `${oneLine(line, LONGEST_LINE)}. ${advice}`;
  })[0];
}

/** The end of a message about a failure. A long stack trace would push its error out. */
export function describeOutput(lines: readonly string[]): string {
  if (lines.length === 0) return '\nIt printed nothing.';
  const withoutFrames = lines.filter((line) => !JAVA_FRAME.test(line));
  const last = withoutFrames.slice(-SHOWN_LINES).map((line) => oneLine(line, LONGEST_LINE));
  const error = complaintIn(lines);
  const explanation = explainLayerError(lines);
  const advice = explanation === undefined ? '' : `\n${explanation}.`;
  return `${advice}\nIts last lines:${[...(error === undefined || last.includes(error) ? [] : [error, '...']), ...last].map((line) => `\n  ${line}`).join('')}`;
}

export const describeEnding = (ending: number | string): string =>
  typeof ending === 'number' ? `exit code ${ending}` : ending.startsWith('SIG') ? `the signal ${ending}` : ending;
