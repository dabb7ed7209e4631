/**
 * Errors with their place in the input, and the limits that protect memory. Every error names the source, the line and
 * the invalid value in one sentence.
 */
import { type ErrorCode, type ErrorData, LightconeError } from '../../base/core/index.ts';

export interface ReadLimits {
  /** The maximum number of characters of one line (JSON Lines, log) or one top-level form (EDN). */
  readonly maxLineChars: number;
  /** The maximum depth of nested lists and objects. The codec allows at most 64. */
  readonly maxDepth: number;
  /** The maximum number of records (lines or forms) of one input. */
  readonly maxRecords: number;
  /** The maximum number of records of each kind in one view, except `op`. */
  readonly maxKept: number;
}

export const defaultLimits: ReadLimits = { maxLineChars: 16 * 1024 * 1024, maxDepth: 60, maxRecords: 2_000_000_000, maxKept: 5_000_000 };

/** Throws an error with the text `source:line: sentence`. Line 0 means that the records were not read from a file. */
export function refuse(code: ErrorCode, source: string, line: number, sentence: string, data: ErrorData = {}): never {
  const where = line > 0 ? `${source}:${line}` : source;
  throw new LightconeError(code, `${where}: ${sentence}`, { source, line, ...data });
}

const SHOWN_CHARS = 60;

/** Returns an invalid value as one short printable text. */
export function show(value: unknown): string {
  let text: string;
  if (typeof value === 'bigint' || value === undefined || typeof value === 'function' || typeof value === 'symbol') text = String(value);
  else if (typeof value === 'number') text = String(value);
  else if (typeof value === 'string') text = JSON.stringify(value.slice(0, SHOWN_CHARS + 1));
  else text = showStructure(value, 0);
  return text.length > SHOWN_CHARS ? `${text.slice(0, SHOWN_CHARS)}...` : text;
}

function showStructure(value: unknown, depth: number): string {
  if (value === null || typeof value !== 'object') return typeof value === 'string' ? show(value) : String(value);
  if (depth > 3) return '...';
  if (value instanceof Uint8Array) return `${value.length} bytes`;
  if (Array.isArray(value)) return `[${value.slice(0, 8).map((item) => showStructure(item, depth + 1))}${value.length > 8 ? ',...' : ''}]`;
  const entries = Object.entries(value).slice(0, 8);
  return `{${entries.map(([key, item]) => `${JSON.stringify(key)}:${showStructure(item, depth + 1)}`)}}`;
}

/** Returns a piece of the input, shortened and quoted. */
export function excerpt(text: string): string {
  const shown = JSON.stringify(text.slice(0, SHOWN_CHARS));
  return text.length > SHOWN_CHARS ? `${shown}...` : shown;
}
