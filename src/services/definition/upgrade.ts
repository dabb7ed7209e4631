/** The `upgradeFrom` of a program: the release that runs in production, and that the working tree is to replace. */
import type { OptionFields } from '../../base/core/index.ts';
import type { DatabaseAddresses } from './databases/addresses.ts';
import { checkDefinitionFields, refuseDefinition } from './deployment.ts';
import { isRecord, type SetupStep } from './setup.ts';

/** The previous release, and how it differs from the definition. */
export interface UpgradeOptions {
  /** A git ref, or a folder. A folder is a path, like `entry`. `--upgrade-from` replaces it. Without either, no seed is a rollout. */
  readonly from?: string | URL | undefined;
  /** The command that builds the previous release. The default is its `build` script, which runs only if an entry is missing. */
  readonly build?: string;
  /** Its entry as a path from its own folder, if that was another file. A program with `services` gives the entries by name. */
  readonly entry?: string | { readonly [service: string]: string };
  /** The steps that a rollout runs before it replaces the first instance. By default they follow from `setup`. */
  readonly migrate?: SetupStep<DatabaseAddresses> | readonly SetupStep<DatabaseAddresses>[];
}

export type UpgradeFrom = string | URL | UpgradeOptions;

const UPGRADE_FIELDS: OptionFields<UpgradeOptions> = { from: 'refuse', build: 'refuse', entry: 'refuse', migrate: 'refuse' };

const isText = (value: unknown): value is string => typeof value === 'string' && value.trim() !== '';
const isRelease = (value: unknown): value is string | URL => isText(value) || (value instanceof URL && value.protocol === 'file:');

/** Throws LC_USAGE. `migrate` is checked when the migrations are chosen. */
export function checkedUpgrade(given: unknown, source: string): UpgradeOptions {
  if (given === undefined) return {};
  const refuse = (field: string, what: string, value: unknown): never =>
    refuseDefinition(source, `\`upgradeFrom${field}\` must be ${what}, not ${JSON.stringify(value)}`);
  if (!isRecord(given)) return isRelease(given) ? { from: given } : refuse('', 'a git ref or the path of a folder', given);
  checkDefinitionFields(source, 'upgradeFrom', given, UPGRADE_FIELDS);
  const { from, build, entry } = given as { readonly [field: string]: unknown };
  if (from !== undefined && !isRelease(from)) refuse('.from', 'a git ref or the path of a folder', from);
  if (build !== undefined && !isText(build)) refuse('.build', 'a command', build);
  if (entry !== undefined && !(isRecord(entry) ? Object.values(entry) : [entry]).every(isText))
    refuse('.entry', 'a path, or paths by the names of the services', entry);
  return given;
}
