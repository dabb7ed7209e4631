/** Finds the file and line of a syntax error in a user's module. For an ES module, Node.js prints them only if the error ends the process. */
import { spawnSync } from 'node:child_process';
import { relative } from 'node:path';
import { findMergeConflict } from '../../base/node/file-damage.ts';
import { readText } from '../../base/node/optional-files.ts';

/** Each costs a process. The faulty module is among the last that were loaded. */
const MOST_CHECKED_MODULES = 20;

interface Place {
  readonly path: string;
  readonly line: number;
}

function locate({ message, stack = '' }: SyntaxError, sources: ReadonlyMap<string, string>): Place | null {
  const [, commonJsPath, commonJsLine] = /^((?:\/|\w:\\).*):(\d+)\n/.exec(stack) ?? [];
  if (commonJsPath !== undefined) return { path: commonJsPath, line: Number(commonJsLine) };
  for (const [path, input] of [...sources].slice(-MOST_CHECKED_MODULES).reverse()) {
    const { stderr } = spawnSync(process.execPath, ['--check', '--input-type=module'], { input, encoding: 'utf8', env: {} });
    const line = /^\[stdin\]:(\d+)/.exec(stderr)?.[1];
    if (line !== undefined && stderr.includes(message)) return { path, line: Number(line) };
  }
  return null;
}

/** `sources` are the loaded ES modules by their paths. Returns null if the error is in no module's text, as that of `JSON.parse`. */
export function describeSyntaxError(error: SyntaxError, sources: ReadonlyMap<string, string>): string | null {
  const place = locate(error, sources);
  if (place === null) return null;
  const file = relative('.', place.path);
  const conflictLine = findMergeConflict(readText(place.path) ?? '');
  // A comment or a string may have a line of equals signs.
  const isConflict = conflictLine !== null && /'(<<|\|\||===|>>>)'/.test(error.message);
  return isConflict
    ? `${file}:${conflictLine}: there is a merge conflict: resolve it, and delete its markers`
    : `${file}:${place.line}: ${error.message}`;
}
