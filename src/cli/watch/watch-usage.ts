/** Which words and options of `lightcone watch` go together. An option that would have no effect is refused. */
import { nearest } from '../../base/core/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import type { Option } from '../shell/verb.ts';
import { exportOptions } from './watch-export-options.ts';

interface Subcommand {
  readonly takesName: boolean;
  readonly options: readonly string[];
}

const forExport = exportOptions.map(({ name }) => name);

const subcommands: ReadonlyMap<string, Subcommand> = new Map([
  ['init', { takesName: true, options: [] }],
  ['export', { takesName: true, options: ['record', 'config', ...forExport] }],
  ['rules', { takesName: false, options: ['config', 'url'] }],
  ['dashboard', { takesName: false, options: ['config'] }],
]);

/** The subcommand, or null for watching. Throws LC_USAGE. */
export function subcommandOf(args: Arguments, options: readonly Option[]): string | null {
  const [word = '', ...names] = args.positionals;
  const given = options.map(({ name }) => name).filter((name) => args.has(name));
  const url = args.text('url');
  if (url !== undefined && !(/^https?:\/\//.test(url) && URL.canParse(url)))
    throw usageError('--url takes an address such as https://watch.example.org');
  const subcommand = subcommands.get(word);
  if (subcommand === undefined) {
    const near = /^[a-z]+$/.test(word) ? nearest(word, [...subcommands.keys()]) : null;
    if (near !== null) throw usageError(`watch does not know ${JSON.stringify(word)}; did you mean ${near}?`);
    const stray = given.find((name) => forExport.includes(name));
    if (stray !== undefined) throw usageError(`--${stray} is for watch export only`);
    return null;
  }
  const stray = given.find((name) => !subcommand.options.includes(name));
  if (stray !== undefined) throw usageError(`watch ${word} has no use for --${stray}: leave it out`);
  const extra = names[subcommand.takesName ? 1 : 0];
  if (extra !== undefined) throw usageError(`watch ${word} does not know what to do with ${JSON.stringify(extra)}`);
  return word;
}
