/** The options that several of `simulate`, `check` and `record` share, and their parsers. */
import { matchesPattern } from '../../services/race-search/index.ts';
import { type Arguments, suggestion, usageError } from '../shell/arguments.ts';
import type { Option } from '../shell/verb.ts';

/** The options that `simulate` and `check` share for a pull request. */
export const pullRequestOptions: readonly Option[] = [
  { name: 'sarif', kind: 'text', value: 'FILE', summary: 'write the findings as SARIF, for code scanning' },
  {
    name: 'write-test',
    kind: 'text',
    value: 'FILE',
    summary: 'write a regression test for each finding, for your test runner (.js, .ts) or the shell (.sh)',
  },
];

export const quickOption: Option = {
  name: 'quick',
  kind: 'flag',
  summary: 'try only the likely races, and say what is left out; for pull requests',
};

export const acceptOption: Option = {
  name: 'accept',
  kind: 'text',
  value: 'NAME',
  repeats: true,
  summary: 'with --only: accept another known finding of the same operations, for this run only',
};

/** Returns the definition with the `--accept` names added to its `accept` field. Throws LC_USAGE. */
export function withAccepted(exported: unknown, args: Arguments): unknown {
  const [names, only] = [args.texts('accept'), args.text('only')];
  if (names.length === 0) return exported;
  if (only === undefined) throw usageError('--accept needs --only: add --only NAME, or put the name into `accept` of the definition');
  const covering = names.find((name) => matchesPattern(`${name}:*`, `${only}:`));
  if (covering !== undefined)
    throw usageError(`--accept ${covering} would also accept ${only}, the target of --only: use the other finding's narrower name`);
  const { accept = {} } = exported as { readonly accept?: unknown };
  // An `accept` that is not an object is rejected later, when the definition is validated.
  if (typeof accept !== 'object' || accept === null || Array.isArray(accept)) return exported;
  return { ...(exported as object), accept: { ...Object.fromEntries(names.map((name) => [name, 'given with --accept'])), ...accept } };
}

/** The value of `--faults`: all, none, or kinds joined by commas. */
export function faultsAsked<Kind extends string>(text: string | undefined, kinds: readonly Kind[]): readonly Kind[] | undefined {
  if (text === undefined || text === 'all') return undefined;
  if (text === 'none') return [];
  return text.split(',').map((kind) => {
    if (['all', 'none'].includes(kind))
      throw usageError(`--faults cannot combine ${JSON.stringify(kind)} with other kinds: use it on its own`, { kind });
    const found = kinds.find((name) => name === kind.trim());
    if (found === undefined)
      throw usageError(`--faults does not know ${JSON.stringify(kind)}; ${suggestion(kind, ['all', 'none', ...kinds], Infinity)}`, {
        kind,
      });
    return found;
  });
}

/** `90s`, `10m`, `2h`, or a number of seconds. `violation` gives Infinity. */
export function untilMs(text: string): number {
  if (text === 'violation') return Number.POSITIVE_INFINITY;
  const [, number = '', unit = 's'] = /^([0-9]+(?:\.[0-9]+)?)(ms|s|m|h)?$/.exec(text) ?? [];
  const value = Number(number) * { ms: 1, s: 1000, m: 60_000, h: 3_600_000 }[unit as 'ms' | 's' | 'm' | 'h'];
  if (number === '' || value <= 0)
    throw usageError(`--until takes a time such as 90s or 10m, \`violation\` or \`covered\`, not ${JSON.stringify(text)}`, { given: text });
  return value;
}

export const databaseOption: Option = {
  name: 'database',
  kind: 'text',
  value: 'URL',
  repeats: true,
  summary: 'make a temporary database on this server instead of starting a server; once for each kind',
};
