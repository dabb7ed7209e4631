/** A definition while `init program` works on it: how the services start, without the operations. */
import { existsSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseNodeOptions, type Variables } from '../../programs/index.ts';
import { filesIn } from '../files.ts';
import type { SetupStep } from '../migrations.ts';
import type { Project } from '../project.ts';
import type { EnvFile } from '../settings/env-files.ts';
import { mainDatabaseOf, readSettings, type Settings } from '../settings/settings.ts';
import type { SourceVariables } from '../settings/source-variables.ts';
import type { Start } from '../start-script.ts';

/** What the drafts for both runners have. */
export interface BaseDraft extends Settings {
  readonly nodes: number;
  /** Absent: the service listens on `PORT`. */
  readonly port?: number;
  /** What the database's container would run at its first start. */
  readonly initScripts: readonly SetupStep[];
  readonly schema: SetupStep | null;
  readonly seed: SetupStep | null;
  /** The origins that get a stub. */
  readonly hosts: readonly string[];
  /** What the user has to know about the choices that were made. */
  readonly notes: readonly string[];
}

export interface Draft extends BaseDraft {
  readonly service: Start;
  readonly worker: Start | null;
}

/** The files that the containers of the chosen databases would run at their first start. */
function initFilesOf({ compose, databases }: Settings): readonly string[] {
  const mounted = compose?.databases.filter(({ kind }) => databases.includes(kind)).flatMap(({ initScripts }) => initScripts) ?? [];
  return mounted.flatMap((path) => (statSync(path).isDirectory() ? filesIn(path).map((name) => posix.join(path, name)) : path));
}

export function initScriptsOf(settings: Settings): Pick<BaseDraft, 'initScripts' | 'notes'> {
  const files = initFilesOf(settings);
  const skipped = files.filter((path) => /\.(sh|js|gz|xz|zst)$/i.test(path));
  return {
    initScripts: files.filter((path) => /\.sql$/i.test(path)).map((path) => ({ path })),
    notes: skipped.map((path) => `Left out of \`setup\`: ${path} of the compose file, which is no SQL file.`),
  };
}

export const isInitScript = (step: SetupStep, initScripts: readonly SetupStep[]): boolean =>
  'path' in step && initScripts.some((script) => 'path' in script && script.path.startsWith(step.path));

/** `envFile` stands in for the env files that a fresh clone lacks. */
function withoutAbsentEnvFiles(start: Start, envFile: EnvFile | null): Start {
  const isAbsent = (name: string, value: string | null): boolean =>
    name === '--env-file' && !existsSync(posix.resolve(start.folder, value ?? ''));
  const { options } = parseNodeOptions(start.execArgv);
  const kept = options.filter(
    ({ name, value }) => !isAbsent(name, value) && !(envFile !== null && name.startsWith('--env-file') && value === '.env'),
  );
  return { ...start, execArgv: kept.flatMap(({ name, value }) => (value === null ? name : [name, value])) };
}

/** Of several examples for different databases, the one that suits the main compose file comes first. */
export function chooseSettings(
  { folders, databases, envFiles }: Pick<Project, 'folders' | 'databases' | 'envFiles'>,
  source: SourceVariables,
  given: EnvFile | undefined,
): Settings {
  const settingsOf = (envFile: EnvFile | null): Settings => readSettings({ folders, databases, envFile, source });
  const suitsCompose = ({ compose, databases: chosen }: Settings): boolean =>
    compose?.databases.some(({ kind }) => kind === mainDatabaseOf(chosen)) === true;
  const first = settingsOf(given ?? envFiles[0] ?? null);
  if (given !== undefined || first.envFile?.isExample !== true || suitsCompose(first)) return first;
  return (
    envFiles
      .filter(({ isExample }) => isExample)
      .map(settingsOf)
      .find(suitsCompose) ?? first
  );
}

/** Throws LC_FILE if the env file cannot be read. */
export function firstDraft(project: Project, service: Start, source: SourceVariables, given?: EnvFile): Draft {
  const settings = chooseSettings(project, source, given);
  const { envFile } = settings;
  const hasDatabase = settings.databases.length > 0 || project.usesSqlite;
  const { initScripts, notes } = initScriptsOf(settings);
  return {
    ...settings,
    env: { ...settings.env, ...service.env },
    service: withoutAbsentEnvFiles(service, envFile),
    worker: project.worker && withoutAbsentEnvFiles(project.worker, envFile),
    // Each instance would have its own data.
    nodes: settings.databases.every((kind) => kind === 'redis') && (project.usesSqlite || !hasDatabase) ? 1 : 2,
    initScripts,
    schema: hasDatabase ? (project.schemas.find((step) => !isInitScript(step, initScripts)) ?? null) : null,
    seed: hasDatabase ? (project.seeds[0] ?? null) : null,
    hosts: [],
    notes,
  };
}

export const stepsOf = ({ initScripts, schema, seed }: BaseDraft): readonly SetupStep[] =>
  [...initScripts, schema, seed].filter((step) => step !== null);

export const describeStep = (step: SetupStep): string =>
  'path' in step ? step.path : `\`${step.command}\`${step.source === undefined ? '' : ` (${step.source})`}`;

/** The fields of a definition. A path is a URL. */
export type Fields = { readonly [field: string]: unknown };

export const DEFINITION = 'lightcone/program.mjs';
export const definitionUrl = (): URL => pathToFileURL(DEFINITION);

export const folderUrl = (folder: string): URL => pathToFileURL(`${folder}/`);
const isEmpty = (value: object): boolean => Object.keys(value).length === 0;

export function startFieldsOf({ entry, folder, execArgv, args }: Start, envFile: EnvFile | null): Fields {
  return {
    entry: pathToFileURL(entry),
    cwd: folderUrl(folder),
    ...(envFile !== null && { envFile: pathToFileURL(envFile.path) }),
    ...(execArgv.length > 0 && { execArgv }),
    ...(args.length > 0 && { args }),
  };
}

function stepField(step: SetupStep, serviceFolder: string): unknown {
  if ('path' in step) return pathToFileURL(step.path);
  return { command: step.command, ...(step.folder !== serviceFolder && { cwd: folderUrl(step.folder) }) };
}

const envField = (variables: Variables): Fields => (isEmpty(variables) ? {} : { env: variables });

/** The fields after `services`. */
export function commonFieldsOf(draft: BaseDraft, serviceFolder: string): Fields {
  const { databases, servers, env } = draft;
  const setup = stepsOf(draft).map((step) => stepField(step, serviceFolder));
  return {
    ...(databases.length > 0 && { databases }),
    ...(!isEmpty(servers) && { servers }),
    ...(setup.length > 0 && { setup }),
    ...envField(env),
  };
}

/** The definition, without `hosts` and the operations. The trial runs these fields, and the same fields are written. */
export function fieldsOf(draft: Draft): Fields {
  const { service, worker, envFile, nodes, port } = draft;
  return {
    services: {
      api: { ...startFieldsOf(service, envFile), ...(port !== undefined && { port }), nodes },
      ...(worker !== null && { worker: { ...startFieldsOf(worker, envFile), ...envField(worker.env), nodes } }),
    },
    ...commonFieldsOf(draft, service.folder),
  };
}
