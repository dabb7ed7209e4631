/**
 * Parses arguments strictly. An unknown option, a missing value, a wrong number or a contradictory combination gives one
 * sentence with the wrong value and, if possible, the name that was probably meant (LC_USAGE).
 */
import { parseArgs } from 'node:util';
import { LightconeError, nearest } from '../../base/core/index.ts';

import { isModule } from './user-module.ts';
import type { Option, Verb } from './verb.ts';

export function usageError(message: string, data: { [name: string]: unknown } = {}): LightconeError {
  return new LightconeError('LC_USAGE', message, data);
}

/** Suggests the most similar of `names`, or lists all if there are at most `most`. */
export function suggestion(word: string, names: readonly string[], most = 16): string {
  const near = nearest(word, names);
  if (near !== null) return `did you mean ${near}?`;
  return names.length <= most ? `there are: ${names.join(', ')}` : 'see the help';
}

/** The arguments of a command. Absent options are undefined. */
export class Arguments {
  readonly positionals: readonly string[];
  /** The arguments as the user typed them. */
  readonly words: readonly string[];
  readonly #values: ReadonlyMap<string, readonly string[]>;

  constructor(positionals: readonly string[], values: ReadonlyMap<string, readonly string[]>, words: readonly string[] = []) {
    this.positionals = positionals;
    this.words = words;
    this.#values = values;
  }

  has(name: string): boolean {
    return this.#values.has(name);
  }

  text(name: string): string | undefined {
    return this.#values.get(name)?.at(-1);
  }

  texts(name: string): readonly string[] {
    return this.#values.get(name) ?? [];
  }

  integer(name: string): number | undefined {
    const value = this.text(name);
    return value === undefined ? undefined : Number(value.replaceAll('_', ''));
  }
}

function checkInteger(option: Option, given: string): void {
  const { name, min = 0, max = Number.MAX_SAFE_INTEGER } = option;
  const value = Number(given.replaceAll('_', ''));
  if (!/^-?[0-9][0-9_]*$/.test(given) || !Number.isSafeInteger(value))
    throw usageError(`--${name} takes a whole number, not ${JSON.stringify(given)}`, { given });
  if (value < min || value > max) {
    const range = max === Number.MAX_SAFE_INTEGER ? `at least ${min}` : `from ${min} to ${max}`;
    throw usageError(`--${name} takes a number ${range}, not ${given}`, { given });
  }
}

function checkValue(option: Option, given: string | undefined, inline: boolean): string {
  const { name, kind, value = 'VALUE', choices = [] } = option;
  if (kind === 'flag') {
    if (inline) throw usageError(`--${name} takes no value, but was given ${JSON.stringify(given)}`, { given });
    return 'true';
  }
  if (given === undefined || given === '' || (!inline && /^--?[a-z]/.test(given))) {
    throw usageError(`--${name} needs a value (${value})${given === undefined || given === '' ? '' : `, not ${given}`}`, { given });
  }
  if (kind === 'integer') checkInteger(option, given);
  if (kind === 'choice' && !choices.includes(given)) {
    throw usageError(`--${name} does not know ${JSON.stringify(given)}; ${suggestion(given, choices)}`, { given, choices });
  }
  return given;
}

/** Parses the arguments after the command's name. Throws LC_USAGE. */
export function parseArguments(verb: Verb, args: readonly string[]): Arguments {
  const options = new Map(verb.options.map((option) => [option.name, option]));
  const { tokens } = parseArgs({
    args: [...args],
    strict: false,
    allowPositionals: true,
    tokens: true,
    options: Object.fromEntries(verb.options.map(({ name, kind }) => [name, { type: kind === 'flag' ? 'boolean' : 'string' }])),
  });
  const values = new Map<string, string[]>();
  const positionals: string[] = [];
  for (const token of tokens) {
    if (token.kind === 'positional') positionals.push(token.value);
    if (token.kind !== 'option') continue;
    const option = options.get(token.name);
    if (option === undefined || token.rawName !== `--${token.name}`) {
      const names = verb.options.map(({ name }) => `--${name}`);
      throw usageError(`${verb.name} has no option ${token.rawName}; ${suggestion(token.rawName, names)}`, { option: token.rawName });
    }
    const value = checkValue(option, token.value, token.inlineValue === true);
    const before = values.get(option.name);
    if (before !== undefined && option.repeats !== true)
      throw usageError(`--${option.name} is given twice (${before[0]} and ${value})`, { given: value });
    values.set(option.name, [...(before ?? []), value]);
  }
  checkTogether(verb, values);
  checkPositionals(verb, positionals);
  return new Arguments(positionals, values, args);
}

function checkTogether(verb: Verb, values: ReadonlyMap<string, readonly string[]>): void {
  for (const { name, excludes = [] } of verb.options) {
    if (!values.has(name)) continue;
    for (const other of excludes) if (values.has(other)) throw usageError(`--${name} and --${other} do not go together: leave one out`);
  }
}

function checkPositionals(verb: Verb, given: readonly string[]): void {
  verb.positionals.forEach(({ name, label = name, required, choices, orModule }, i) => {
    const word = given[i];
    if (word === undefined) {
      const kinds = label.split('|').map((kind) => `${/^[aeiou]/i.test(kind) ? 'an' : 'a'} ${kind}`);
      if (required) throw usageError(`${verb.name} needs ${kinds.join(' or ')}${choices === undefined ? '' : `: ${choices.join(', ')}`}`);
      return;
    }
    if (choices !== undefined && !choices.includes(word) && !(orModule === true && isModule(word))) {
      throw usageError(`there is no ${name} ${JSON.stringify(word)}; ${suggestion(word, choices, choices.length)}`, {
        given: word,
        choices,
      });
    }
  });
  const extra = verb.positionals.at(-1)?.repeats === true ? undefined : given[verb.positionals.length];
  if (extra !== undefined) throw usageError(`${verb.name} does not know what to do with ${JSON.stringify(extra)}`, { given: extra });
}
