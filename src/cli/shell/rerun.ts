/** The command that repeats a run, ready to paste into a shell. */
import { shellWord } from '../../report/index.ts';
import { PROGRAM } from './help.ts';

/**
 * `words` is the command's name and its arguments. Options with the value undefined are omitted; flags have the value
 * true.
 */
export function rerunCommand(
  words: readonly string[],
  options: { readonly [name: string]: string | number | boolean | undefined },
): string {
  const parts = [PROGRAM, ...words.map(shellWord)];
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || value === false) continue;
    parts.push(`--${name}`);
    if (value !== true) parts.push(shellWord(String(value)));
  }
  return parts.join(' ');
}
