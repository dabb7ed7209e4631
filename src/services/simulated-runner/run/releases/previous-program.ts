/** The definition of the working tree, with its paths translated into the previous release. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, isAbsolute, relative, resolve } from 'node:path';
import { unescape as unescapeUrl } from 'node:querystring';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { LightconeError } from '../../../../base/core/index.ts';
import { isFolder } from '../../../../base/node/optional-files.ts';
import {
  type CheckedOperations,
  type CheckedService,
  type CheckedStep,
  checkedService,
  namesFile,
  OPERATIONS_FIELDS,
  parseNodeOptions,
  readMigrations,
  type ServiceDefinition,
  shortPath,
  sqlTargetOf,
} from '../../../definition/index.ts';
import { fitToEngines } from '../../databases/databases.ts';
import { outside } from '../../runtime/process/life.ts';
import { ancestorsOf, type Folders, isInside, packageFolderOf, pathOf, previousPathOf, realPathOf } from './paths.ts';
import type { PreviousRelease } from './release.ts';
import { previousEntryOf, type Service, type Services } from './services.ts';

export type Given = { readonly [field: string]: unknown };

/** The definition, as it was written and as it was checked. */
export interface CurrentProgram {
  readonly given: Given;
  readonly checked: CheckedOperations;
  readonly services: Services;
  readonly source: string;
  readonly base: URL;
}

export interface PreviousTree {
  readonly label: string;
  readonly folders: Folders;
  /** Whether git ignores this path of the working tree. */
  isIgnored(path: string): boolean;
}

export const CODE_FILE = /\.([cm]?[jt]sx?|node|wasm)$/;
/** Both releases work on the same data. */
const DATABASE_FILE = /\.(db|sqlite3?)$/;

const stepsOf = ({ setup }: Given): readonly unknown[] => (setup === undefined ? [] : [setup].flat());
const isPath = (step: unknown): step is string | URL => typeof step === 'string' || step instanceof URL;

/** The file that an option of `node` names, or undefined for a package. */
function fileOfOption(name: string, value: string, folder: string): string | undefined {
  if (value.startsWith('file:')) return realPathOf(fileURLToPath(value));
  const isFile = name.startsWith('--env-file') || value.startsWith('.') || isAbsolute(value);
  return isFile ? realPathOf(resolve(folder, value)) : undefined;
}

/** What the definition runs besides the entries: preloads, arguments that are code, and the steps of `setup`. */
export function otherPathsOf({ given, services, base }: CurrentProgram): readonly string[] {
  const ofCommands = services.flatMap(({ command, startFolder }) => {
    const folder = startFolder ?? process.cwd();
    const preloads = parseNodeOptions(command.execArgv).options.flatMap((option) =>
      namesFile(option) ? (fileOfOption(option.name, option.value ?? '', folder) ?? []) : [],
    );
    return [...preloads, ...command.args.filter((word) => CODE_FILE.test(word)).map((word) => realPathOf(resolve(folder, word)))];
  });
  const ofSteps = stepsOf(given).flatMap((step) => (isPath(step) ? [pathOf(step, base)] : []));
  return [...ofCommands, ...ofSteps].filter((path) => existsSync(path) && (CODE_FILE.test(path) || isFolder(path)));
}

class Translation {
  readonly lines = new Set<string>();
  readonly #current: CurrentProgram;
  readonly #tree: PreviousTree;

  constructor(current: CurrentProgram, tree: PreviousTree) {
    this.#current = current;
    this.#tree = tree;
  }

  #map(path: string): string {
    return previousPathOf(this.#tree.folders, path);
  }

  /** A file that belongs to the machine or to the test, such as `.env`, is taken from the working tree. */
  #fileOrCurrent(path: string): string {
    const mapped = this.#map(path);
    if (existsSync(mapped) || !existsSync(path)) return mapped;
    const { label, isIgnored } = this.#tree;
    if (CODE_FILE.test(path) && isIgnored(path)) {
      const message = `the previous release ${label} has no ${shortPath(path)}, which git ignores: name the command that makes it in \`upgradeFrom.build\``;
      throw new LightconeError('LC_FILE', `${this.#current.source}: ${message}`, { path });
    }
    this.lines.add(`It has no ${shortPath(path)}, and gets that of the working tree.`);
    return path;
  }

  /** Translates the absolute paths in an argument or a variable, if the previous release has them. */
  #text(text: string): string {
    const translate = (word: string): string => {
      const isUrl = word.startsWith('file:///');
      if (!isUrl && !isAbsolute(word)) return word;
      const path = isUrl ? unescapeUrl(word.slice('file://'.length)) : word;
      if (!existsSync(path) || DATABASE_FILE.test(path)) return word;
      const real = realPathOf(resolve(path));
      const mapped = this.#map(real);
      if (mapped === real || !existsSync(mapped)) return word;
      const written = path.endsWith('/') ? `${mapped}/` : mapped;
      return isUrl ? pathToFileURL(written).href : written;
    };
    // A whole path may have spaces in it.
    const whole = text.replace(/^(-[\w-]+=)?(.*)$/s, (_, option = '', value: string) => option + translate(value));
    return whole !== text ? whole : text.replace(/(?<=^|[\s="',])(?:file:\/\/)?\/[^\s"',]+/g, translate);
  }

  #variables(variables: unknown): unknown {
    if (typeof variables !== 'object' || variables === null) return variables;
    return Object.fromEntries(
      Object.entries(variables).map(([name, value]) => [name, typeof value === 'string' ? this.#text(value) : value]),
    );
  }

  env(env: unknown): unknown {
    if (typeof env !== 'function') return this.#variables(env);
    return (...args: readonly unknown[]) => {
      const variables: unknown = env(...args);
      return outside(() => this.#variables(variables));
    };
  }

  #execArgv({ command, startFolder }: Service, previousFolder: string): readonly string[] {
    const { options } = parseNodeOptions(command.execArgv);
    const replacements = new Map<string, string>();
    for (const { name, value } of options.filter(namesFile)) {
      const path = fileOfOption(name, value ?? '', startFolder ?? process.cwd());
      if (value === null || path === undefined) continue;
      const file = this.#fileOrCurrent(path);
      if (fileOfOption(name, value, previousFolder) !== file)
        replacements.set(value, value.startsWith('file:') ? pathToFileURL(file).href : file);
    }
    return command.execArgv.map((word) =>
      word.replace(/^(-[\w-]+=)?(.*)$/s, (_, option = '', value: string) => option + (replacements.get(value) ?? value)),
    );
  }

  /** The nearest folder that the previous release has. */
  #folder(path: string): string {
    return ancestorsOf(this.#map(path)).find(isFolder) as string;
  }

  /** The old code must not read templates or settings from the working tree, so it always gets a working directory. */
  service(service: Service, given: Given): Given {
    const { command, startFolder } = service;
    const cwd = this.#folder(startFolder ?? realpathSync('.'));
    return {
      ...given,
      entry: pathToFileURL(previousEntryOf(service, this.#tree.folders)),
      cwd,
      execArgv: this.#execArgv(service, cwd),
      args: command.args.map((word) => this.#text(word)),
      envFile: command.envFile === undefined ? undefined : this.#fileOrCurrent(command.envFile),
      envFiles: command.envFiles?.map((path) => this.#fileOrCurrent(path)),
      env: this.env(given.env),
    };
  }

  #pathStep(path: string, step: CheckedStep<never>): string | undefined {
    const mapped = this.#map(path);
    if (step.kind !== 'sql') return existsSync(mapped) ? mapped : undefined;
    // A dump that git ignores belongs to the machine. A file that is only untracked may be the new migration.
    if (!existsSync(mapped)) return !isFolder(path) && this.#tree.isIgnored(path) ? this.#fileOrCurrent(path) : undefined;
    return readMigrations(mapped, sqlTargetOf(this.#current.checked.databases)).files.length > 0 ? mapped : undefined;
  }

  /** Undefined if the previous release lacks the step. */
  step(given: unknown, step: CheckedStep<never>): unknown {
    if (isPath(given)) return this.#pathStep(pathOf(given, this.#current.base), step);
    if (step.kind !== 'command') return given;
    const [{ startFolder, entry }] = this.#current.services;
    const cwd = step.cwd === null ? this.#folder(startFolder ?? packageFolderOf(entry) ?? dirname(entry)) : this.#map(step.cwd);
    return isFolder(cwd) ? { command: this.#text(step.command), cwd, env: this.#variables(step.env) } : undefined;
  }
}

function refuseMissingEntry({ source }: CurrentProgram, service: Service, { label, folders }: PreviousTree): never {
  const entry = previousEntryOf(service, folders);
  const path = isInside(folders.previous, entry) ? relative(folders.previous, entry) : entry;
  const advice =
    service.previousEntry === undefined
      ? 'name its entry in `upgradeFrom.entry`, or the command that builds it in `upgradeFrom.build`'
      : '`upgradeFrom.entry` is a path from the root of its repository or folder';
  const whose = service.name === null ? '' : `, the entry of ${service.name}`;
  throw new LightconeError('LC_FILE', `${source}: the previous release ${label} has no ${path}${whose}: ${advice}`, { source, path });
}

/** Throws LC_FILE or LC_USAGE. */
export function previousProgramOf(current: CurrentProgram, tree: PreviousTree): Pick<PreviousRelease, 'program' | 'newServices' | 'lines'> {
  const { given, checked, services, source, base } = current;
  const translation = new Translation(current, tree);
  const missing = services.filter((service) => !existsSync(previousEntryOf(service, tree.folders)));
  // Clients ask the first service, so it cannot be new.
  const needed = missing.find((service) => service === services[0] || service.previousEntry !== undefined);
  if (needed !== undefined) refuseMissingEntry(current, needed, tree);
  for (const { name, entry } of missing) translation.lines.add(`It has no ${shortPath(entry)}, so the service ${name} is new.`);

  const named = given.services as { readonly [name: string]: Given } | undefined;
  const translateNamed = (service: Service): readonly [string, Given] => {
    const fields = named?.[service.name as string] as Given;
    return [service.name as string, missing.includes(service) ? fields : translation.service(service, fields)];
  };
  const processes =
    named === undefined
      ? translation.service(services[0], given)
      : { ...given, env: translation.env(given.env), services: Object.fromEntries(services.map(translateNamed)) };

  const steps = stepsOf(given).flatMap((written, i) => {
    const step = checked.setupSteps?.steps[i] as CheckedStep<never>;
    const translated = translation.step(written, step);
    if (translated === undefined) translation.lines.add(`It has no ${step.label}, so its setup runs without that step.`);
    return translated === undefined ? [] : [{ label: step.label, translated }];
  });
  const list = steps.map(({ translated }) => translated);
  const setup = (Array.isArray(given.setup) ? list : list[0]) as ServiceDefinition['setup'];
  const previous = fitToEngines(
    checkedService({ ...processes, name: checked.name, setup }, `${source}, in ${tree.label}`, base, OPERATIONS_FIELDS),
  );
  const setupSteps = previous.setupSteps && {
    ...previous.setupSteps,
    steps: previous.setupSteps.steps.map((step, i) => ({ ...step, label: steps[i]?.label ?? step.label })),
  };
  const program: CheckedService = { ...checked, checkedSetup: undefined, ...previous, setupSteps };
  return { program, newServices: missing.map(({ name }) => name as string), lines: [...translation.lines] };
}
