/** Files that people write in YAML 1.2, which includes JSON. An error is one sentence with file, line and value. */
import { readFile, stat } from 'node:fs/promises';
import { type Document, isNode, LineCounter, parseDocument } from 'yaml';
import { decodeText, type ErrorCode, LightconeError } from '../core/index.ts';

const MAX_BYTES = 4 * 1024 * 1024;
/** The limit on expanding aliases. It prevents a small file from expanding to gigabytes. */
const MAX_ALIASES = 100;

export interface DocumentKind {
  /** The code of its errors. */
  readonly code: ErrorCode;
  /** What the file holds: a `scenario`. */
  readonly name: string;
}

/** Throws LC_FILE where the file cannot be read. */
export async function textOf(path: string, { code, name }: DocumentKind): Promise<string> {
  try {
    const { size } = await stat(path);
    if (size > MAX_BYTES)
      throw new LightconeError(code, `${path}: ${size} bytes are more than a ${name} may have (${MAX_BYTES})`, { path });
    return decodeText(await readFile(path), path);
  } catch (error) {
    if (error instanceof LightconeError) throw new LightconeError(code, error.message, error.data, error);
    const { code: cause } = error as NodeJS.ErrnoException;
    const why = cause === 'ENOENT' ? 'there is no such file' : cause === 'EISDIR' ? 'it is a folder' : (cause ?? 'unknown reason');
    throw new LightconeError('LC_FILE', `${path} cannot be read: ${why}`, { path }, error);
  }
}

/** Reads a document and validates it with `parse`. If the error of `parse` names a path, the message also names the line. */
export function readDocument<T>(text: string, source: string, { code }: DocumentKind, parse: (value: unknown, source: string) => T): T {
  const { document, lines } = parsed(text);
  const [problem] = [...document.errors, ...document.warnings];
  if (problem !== undefined) {
    const { line } = lines.linePos(problem.pos[0]);
    throw new LightconeError(code, `${source}:${line}: not YAML: ${sentence(problem.message)}`, { source, line });
  }
  const value = plainValue(document, source, code);
  try {
    return parse(value, source);
  } catch (error) {
    const line = error instanceof LightconeError ? lineOf(document, lines, String(error.data.path ?? '')) : null;
    return line === null ? rethrow(error) : parse(value, `${source}:${line}`);
  }
}

/** Returns `file:line` for `path` in a text that was read earlier, or only the file. */
export function placeInText(text: string, file: string, path: string): string {
  const { document, lines } = parsed(text);
  const line = lineOf(document, lines, path);
  return line === null ? file : `${file}:${line}`;
}

function parsed(text: string): { readonly document: Document; readonly lines: LineCounter } {
  const lines = new LineCounter();
  const document = parseDocument(text, {
    lineCounter: lines,
    schema: 'core',
    strict: true,
    uniqueKeys: true,
    stringKeys: true,
    prettyErrors: false,
    logLevel: 'error',
  });
  return { document, lines };
}

function rethrow(error: unknown): never {
  throw error;
}

function plainValue(document: Document, source: string, code: ErrorCode): unknown {
  try {
    const value: unknown = document.toJS({ maxAliasCount: MAX_ALIASES });
    // A value that contains itself has no JSON, nor does a function or symbol.
    JSON.stringify(value);
    return value;
  } catch {
    throw new LightconeError(code, `${source}: its aliases unfold into too much, or into themselves`, { source });
  }
}

/**
 * The line of the innermost element of the path that exists in the file. A missing field is reported at the start of its
 * parent.
 */
function lineOf(document: Document, lines: LineCounter, path: string): number | null {
  const steps = [...path.matchAll(/[^.[\]]+/g)].map(([step]) => (/^\d+$/.test(step) ? Number(step) : step));
  for (let length = steps.length; length >= 0; length--) {
    const found: unknown = length === 0 ? document.contents : document.getIn(steps.slice(0, length), true);
    if (isNode(found) && found.range) return lines.linePos(found.range[0]).line;
  }
  return null;
}

function sentence(message: string): string {
  return message.split('\n')[0]?.replace(/[:.]?\s*$/, '') ?? message;
}
