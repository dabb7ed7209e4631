/** The settings of a run, checked against the defaults of the protocol. */
import { checkFields, getOrCreate, LightconeError, type OptionFields, type Random, type Value } from '../../base/core/index.ts';
import type { Settings } from './subject.ts';

/** The values that a seed picks from, for each setting that it may change, or a function that draws them together. */
export type Drawn<S> = { readonly [K in keyof S]?: readonly S[K][] } | ((random: Random) => Settings);

export interface SettingRules<S> {
  /** The possible values of settings that have few. */
  readonly choices?: { readonly [K in keyof S]?: readonly S[K][] };
  /** All settings are whole numbers. */
  readonly whole?: boolean;
}

const RULE_FIELDS: OptionFields<SettingRules<object>> = { choices: 'refuse', whole: 'refuse' };

/**
 * Returns a function that completes settings with `defaults`. It throws LC_USAGE if the protocol does not have one of the
 * settings, or has it with another type. Every server and client of a run is made from the same settings, so it checks
 * them once.
 */
export function settingsOf<S extends object>(protocol: string, defaults: S, rules: SettingRules<S> = {}): (settings: Settings) => S {
  checkFields('settingsOf', rules, RULE_FIELDS);
  const known = defaults as unknown as { readonly [name: string]: Value };
  const checked = new WeakMap<Settings, S>();
  return (settings) =>
    getOrCreate(checked, settings, () => {
      for (const [name, value] of Object.entries(settings)) {
        if (!Object.hasOwn(known, name)) {
          const names = Object.keys(known);
          const has = names.length === 0 ? 'it has none' : `it has ${names.join(', ')}`;
          throw new LightconeError('LC_USAGE', `${protocol} has no setting "${name}" (${has})`, { name });
        }
        const wanted = mismatch(value, known[name], rules.choices?.[name as keyof S], rules.whole === true);
        if (wanted !== null)
          throw new LightconeError('LC_USAGE', `the setting ${name} is ${wanted}, not ${JSON.stringify(value)}`, { name, value });
      }
      return { ...defaults, ...settings };
    });
}

/** Returns what the value should be, or null if it is that. */
function mismatch(value: Value, preset: Value | undefined, choices: readonly unknown[] | undefined, whole: boolean): string | null {
  if (whole && !Number.isSafeInteger(value)) return 'a whole number';
  if (typeof value !== typeof preset) return `a ${typeof preset}`;
  return choices === undefined || choices.includes(value) ? null : `one of ${choices.join(', ')}`;
}

export function drawSettings<S extends object>(random: Random, drawn: Drawn<S>): Settings {
  if (typeof drawn === 'function') return drawn(random);
  const lists = Object.entries(drawn) as [string, readonly Value[]][];
  return Object.fromEntries(lists.map(([name, values]) => [name, random.pick(values)]));
}
