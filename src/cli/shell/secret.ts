/** Secrets stand in the environment or in files: arguments and configurations are read by others. */
import { readFileSync } from 'node:fs';
import { LightconeError } from '../../core/index.ts';
import { fileError } from './output-file.ts';
import type { Io } from './verb.ts';

/** A text as it stands, or what `env:NAME` or `file:PATH` leads to. Throws LC_USAGE and LC_FILE. */
export function secretText(text: string, { environment }: Pick<Io, 'environment'>): string {
  const [, kind, name = ''] = /^(env|file):(.+)$/s.exec(text) ?? [];
  if (kind === undefined) return text;
  if (kind === 'file') return fileText(name);
  const found = environment[name];
  if (found === undefined || found === '') throw new LightconeError('LC_USAGE', `the environment has no ${name}`, { name });
  return found;
}

/** Without the line's end that editors add. Throws LC_FILE. */
function fileText(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch (error) {
    throw fileError(error, path);
  }
}
