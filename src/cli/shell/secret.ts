/** Secrets stand in the environment or in files: arguments and configurations are read by others. */
import { LightconeError } from '../../base/core/index.ts';
import { fileText } from './file-text.ts';
import type { Io } from './verb.ts';

/** A text as it stands, or what `env:NAME` or `file:PATH` leads to. Throws LC_USAGE and LC_FILE. */
export function secretText(text: string, { environment }: Pick<Io, 'environment'>): string {
  const [, kind, name = ''] = /^(env|file):(.+)$/s.exec(text) ?? [];
  if (kind === undefined) return text;
  // Without the line's end that editors add.
  if (kind === 'file') return fileText(name).trim();
  const found = environment[name];
  if (found === undefined || found === '') throw new LightconeError('LC_USAGE', `the environment has no ${name}`, { name });
  return found;
}
