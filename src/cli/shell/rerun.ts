/** The command that repeats a run, as data and ready to paste into a shell. */
import { shellWord } from '../../verdicts/report/index.ts';
import { PROGRAM } from './help.ts';

export interface Command {
  /** The command's name and its arguments. */
  readonly words: readonly string[];
  /** Options with the value undefined are omitted. Flags have the value true, and a list repeats its option. */
  readonly options: { readonly [name: string]: string | number | boolean | readonly string[] | undefined };
}

export function argumentsOf({ words, options }: Command): readonly string[] {
  const given = Object.entries(options).flatMap(([name, value]) => {
    if (value === undefined || value === false) return [];
    return value === true ? [`--${name}`] : [value].flat().flatMap((each) => [`--${name}`, String(each)]);
  });
  return [...words, ...given];
}

export const commandLine = (command: Command): string => [PROGRAM, ...argumentsOf(command).map(shellWord)].join(' ');

export const rerunCommand = (words: Command['words'], options: Command['options']): string => commandLine({ words, options });
