/** Writes the files of `lightcone init`, and never overwrites a file. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';
import { writeOutput } from '../shell/output-file.ts';
import type { Io } from '../shell/verb.ts';
import type { Files } from './templates.ts';

export function fileExistsError(path: string): LightconeError {
  const message = `${path} is there already, and nothing is overwritten: keep working on it, or move it away and run this command again`;
  return new LightconeError('LC_FILE_EXISTS', message, { path });
}

/** All or none. What is there already, word for word, stays. */
export function writeFiles(folder: string, texts: Files, io: Io): void {
  const files = Object.entries(texts)
    .map(([path, text]) => ({ path, full: join(folder, path), text }))
    .filter(({ full, text }) => !existsSync(full) || readFileSync(full, 'utf8') !== text);
  const path = files.find(({ full }) => existsSync(full))?.full;
  if (path !== undefined) throw fileExistsError(path);
  // The definition is listed first and written last, so that it never exists without its other files.
  for (const { full, text } of files.toReversed()) {
    mkdirSync(dirname(full), { recursive: true });
    writeOutput(full, text);
  }
  for (const file of files) io.out(`wrote ${file.path}`);
}
