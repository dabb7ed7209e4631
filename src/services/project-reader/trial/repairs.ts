/** What to try after a start or a setup has failed: the changes that a developer would make after reading the error. */
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { readEnvFiles, type Variables } from '../../definition/index.ts';
import { DATA_FOLDER } from '../../simulated-runner/index.ts';
import { type DatabaseName, databaseNames, kindAtPort } from '../database-kinds.ts';
import { sourceFilesIn, textOfFile } from '../files.ts';
import type { Migrations } from '../migrations.ts';
import type { Project } from '../project.ts';
import { readEnvChoice } from '../settings/env-choices.ts';
import { isExample } from '../settings/env-files.ts';
import { isEssential, isUnusable, MADE_UP_SECRET, madeUpValue } from '../settings/made-up-values.ts';
import { DATABASE_URLS, isSetByLightcone, mainDatabaseOf } from '../settings/settings.ts';
import type { SourceVariables } from '../settings/source-variables.ts';
import { type BaseDraft, type Draft, describeStep, firstDraft, followersOf, stepsOf } from './draft.ts';
import type { Exploration, Failure } from './exploration.ts';

export interface Repair<D extends BaseDraft = Draft> {
  readonly draft: D;
  /**
   * When the change is kept. `another-error`: it answers the error, so another error is progress. `next-phase`: it is a guess, which
   * has to get past the phase that failed. `success`: it gives something up, which only a working service justifies.
   * `connection`: it has to get past that phase, or to reach a further database.
   */
  readonly keptAfter: 'another-error' | 'next-phase' | 'connection' | 'success';
}

export interface Case<D extends BaseDraft> {
  readonly draft: D;
  readonly failure: Failure;
  readonly project: Migrations;
  readonly source: SourceVariables;
}

type NodeCase = Case<Draft> & { readonly project: Project };

const ACCOUNT_OF_THIRD_PARTY = /(KEY|SECRET|_ID|SID|TOKEN|CALLBACK\w*|BUCKET\w*|REGION|DOMAIN)$/i;
/** A URL, a number or a duration, a mail address, a PEM key with or without Base64, a Twilio account, a boolean and a log level. */
const FORMS = [
  /^[\w+:]+:\/\/[^\s<>]+$/,
  /^\d/,
  /\w@\w/,
  /^(-----|LS0t)[\s\S]{100}/,
  /^AC/,
  /^(true|false|[01]|yes|no|on|off)$/i,
  /^(trace|debug|info|warn|error)/i,
];
/** An example for production switches on what a developer's machine lacks, such as built assets or HTTPS. */
const MODE = /(^|_)(DEBUG|ENV|ENVIRONMENT|MODE|SSL|HTTPS|ALLOWED_HOSTS)(_|$)/;
const PLACEHOLDER = /<.+>|\byour|change.?me|xxx|path\/to|\.\.\./i;
const MOST_QUOTED = 2;
const LACKS_TABLE = /(relation|table|column) .* (not|doesn't) exist|no such table|unknown column/i;
const EXISTS_ALREADY = /already exists|duplicate (column|key name)/i;

export const withNote = <D extends BaseDraft>(draft: D, note: string): D => ({ ...draft, notes: [...draft.notes, note] });
export const firstLine = ({ message, printed }: Failure): string =>
  (printed === undefined ? (message.split('\n', 1)[0] as string) : `it printed: ${printed}`).slice(0, 300);
/** Lightcone sets the URLs of the databases itself. */
const hasValue = (draft: BaseDraft, name: string): boolean => DATABASE_URLS.test(name) || !isUnusable(name, currentValue(draft, name));
const currentValue = ({ env, fileVariables }: BaseDraft, name: string): string => env[name] ?? fileVariables[name] ?? '';

function withValues<D extends BaseDraft>(draft: D, values: readonly (readonly [name: string, value: string])[]): D {
  return { ...draft, env: { ...draft.env, ...Object.fromEntries(values.filter(([name]) => !isSetByLightcone(name))) } };
}

/** Validators say what they expect next to the variable's name: a list of values, a type or a length. */
function valueDemanded(complaint: string, proposed: string): string {
  const assigned = /^\w+=([\w.-]{1,12})[`'" ]/.exec(complaint)?.[1];
  if (assigned !== undefined && /^(1|true|yes|on)$/.test(assigned)) return assigned;
  const choices = /(?:one of(?: the following values)?|expected(?= ['"]\w+['"] ?\|))[\s:[]*([^\]\n]+)/i
    .exec(complaint.replace(/,? received.*/, ''))?.[1]
    ?.match(/[\w-]+/g);
  if (choices) return choices.includes(proposed) ? proposed : (choices[0] as string);
  if (/\b(a|an|expected|valid) ['"]?(number|integer)|\bNaN\b|\bis(Int|Number)\b/i.test(complaint) && !/^\d+$/.test(proposed)) return '3600';
  if (/\b(a|expected|valid) ['"]?bool|\bisBoolean\b/i.test(complaint)) return 'false';
  const length = Number(/(?:at least|>=|minimum of|exactly|equal to) ?(\d{2,3})\b/i.exec(complaint)?.[1] ?? 0);
  return proposed === MADE_UP_SECRET ? proposed.padEnd(length, '0') : proposed;
}

/** Sets the variables that the error names. */
export function setNamedVariables<D extends BaseDraft>({ draft, failure, source }: Case<D>): readonly Repair<D>[] {
  const main = mainDatabaseOf(draft.databases);
  const isKnown = (name: string): boolean => source.possible.has(name) || Object.hasOwn(draft.fileVariables, name);
  const mentions = [...failure.message.matchAll(/\b[A-Z][A-Z0-9_]{2,}\b|\b[a-z]+(_[a-z]+)+\b/g)].filter(([name]) => isKnown(name));
  const values = mentions.map(({ 0: name, index }, i) => {
    const complaint = failure.message.slice(index, Math.min(index + 200, mentions[i + 1]?.index ?? Number.POSITIVE_INFINITY));
    return [name, valueDemanded(complaint, madeUpValue(name, main, draft.databaseName))] as const;
  });
  const blank = values.filter(([name]) => !hasValue(draft, name));
  return [blank, values].map((some) => ({ draft: withValues(draft, some), keptAfter: 'another-error' }));
}

/** Clients of third parties refuse to be created without a key, and do not know the variable's name. */
export function fillBlankVariables<D extends BaseDraft>({ draft, source }: Pick<Case<D>, 'draft' | 'source'>): readonly Repair<D>[] {
  const main = mainDatabaseOf(draft.databases);
  const names = [...new Set([...Object.keys(draft.fileVariables), ...source.withoutDefault])];
  const values = names.filter((name) => !hasValue(draft, name)).map((name) => [name, madeUpValue(name, main, draft.databaseName)] as const);
  const keys = values.filter(([name]) => ACCOUNT_OF_THIRD_PARTY.test(name));
  return [
    { draft: withValues(draft, keys), keptAfter: 'another-error' },
    { draft: withValues(draft, values), keptAfter: 'next-phase' },
  ];
}

/** Replaces values of the env files, and tells the user. A variable of an unknown kind becomes blank, which usually switches its feature off. */
function withReplacements<D extends BaseDraft>(draft: D, names: readonly string[]): D {
  const values = names
    .map((name) => [name, madeUpValue(name, mainDatabaseOf(draft.databases), draft.databaseName).replace(/^example$/, '')] as const)
    .filter(([name, value]) => value !== currentValue(draft, name));
  const note = `Replaced in \`env\`, because the service failed with the given values: ${values.map(([name]) => name).join(', ')}.`;
  return values.length === 0 ? draft : withNote(withValues(draft, values), note);
}

const replaceableNamesOf = (draft: BaseDraft): readonly string[] =>
  Object.keys({ ...draft.fileVariables, ...draft.env }).filter(
    (name) => currentValue(draft, name) !== '' && !isSetByLightcone(name) && !DATABASE_URLS.test(name),
  );

/** Replaces a value that the error quotes. */
export function replaceQuotedValues<D extends BaseDraft>({ draft, failure }: Case<D>): readonly Repair<D>[] {
  const wordsOf = (text: string): string =>
    ` ${text
      .split(/[\s'"`:,()]+|\.(?!\S)/)
      .filter(Boolean)
      .join(' ')} `;
  const errors = wordsOf(
    failure.message
      .split('\n')
      .filter((line) => /error|exception|invalid|input:/i.test(line))
      .join(' '),
  );
  return replaceableNamesOf(draft)
    .filter((name) => /\D{3}/.test(currentValue(draft, name)) && errors.includes(wordsOf(currentValue(draft, name))))
    .slice(0, MOST_QUOTED)
    .map((name) => ({ draft: withReplacements(draft, [name]), keptAfter: 'another-error' }));
}

/** For an error that names nothing: replaces the values that lack the form which their names suggest, and then the keys as well. */
export function replaceSuspectValues<D extends BaseDraft>({ draft }: Pick<Case<D>, 'draft'>): readonly Repair<D>[] {
  const proposed = (name: string): string => madeUpValue(name, mainDatabaseOf(draft.databases));
  const names = replaceableNamesOf(draft);
  const malformed = names.filter((name) => FORMS.find((form) => form.test(proposed(name)))?.test(currentValue(draft, name)) === false);
  const keys = names.filter((name) => proposed(name) === MADE_UP_SECRET && /(KEY|SECRET|TOKEN)$/i.test(name) && !(name in draft.env));
  return [malformed, [...malformed, ...keys]].map((some) => ({ draft: withReplacements(draft, some), keptAfter: 'next-phase' }));
}

/** What remains of an example moves into `env`, because a definition cannot name a part of a file. */
function withoutVariables<D extends BaseDraft>(draft: D, ofExamples: Variables, names: readonly string[]): D {
  if (names.length === 0) return draft;
  const isSplit = names.some((name) => name in ofExamples);
  const envChoice = { ...draft.envChoice, preloaded: draft.envChoice.preloaded.filter((path) => !isSplit || !isExample(path)) };
  const env = Object.fromEntries(Object.entries({ ...(isSplit && ofExamples), ...draft.env }).filter(([name]) => !names.includes(name)));
  const note = `Left out, because the service failed with their made-up or example values: ${names.join(', ')}.`;
  return withNote({ ...draft, envChoice, env, fileVariables: isSplit ? readEnvChoice(envChoice) : draft.fileVariables }, note);
}

/** Drops ever larger groups of the variables that are not the developer's own. `required` are those of the start script or the framework. */
export function dropVariables<D extends BaseDraft>({ draft, failure }: Case<D>, required: Variables): readonly Repair<D>[] {
  const ofExamples = Object.fromEntries(
    Object.entries(readEnvFiles(draft.envChoice.preloaded.filter(isExample))).filter(
      ([name, value]) => value === draft.fileVariables[name] && !isSetByLightcone(name) && !DATABASE_URLS.test(name),
    ),
  );
  const all = Object.keys({ ...ofExamples, ...draft.env }).filter((name) => !(name in required));
  const optional = all.filter((name) => !isEssential(name, mainDatabaseOf(draft.databases)) || MODE.test(name));
  const isQuoted = (text: string): boolean => text.length > 5 && failure.message.includes(text);
  const groups = [
    optional.filter((name) => isQuoted(name) || isQuoted(currentValue(draft, name))),
    optional.filter((name) => MODE.test(name) || PLACEHOLDER.test(currentValue(draft, name))),
    all.filter((name) => name in draft.env),
    optional,
    all,
  ];
  return groups.map((names) => ({ draft: withoutVariables(draft, ofExamples, names), keptAfter: 'next-phase' }));
}

function useItsPort<D extends BaseDraft>({ draft, failure: { port } }: Case<D>): readonly Repair<D>[] {
  return port === undefined ? [] : [{ draft: { ...draft, port }, keptAfter: 'another-error' }];
}

export function addDatabase<D extends BaseDraft>({ draft, failure }: Case<D>): readonly Repair<D>[] {
  const ports = [...failure.message.matchAll(/(?:localhost|127\.0\.0\.1|::1\]?):(\d+)/g)].map(([, port]) => Number(port));
  const wanted = ports.map(kindAtPort);
  const databases = databaseNames.filter((kind) => draft.databases.includes(kind) || wanted.includes(kind));
  return [{ draft: { ...draft, databases }, keptAfter: 'another-error' }];
}

function addServerSetting<D extends BaseDraft>({ draft, failure: { setting } }: Case<D>): readonly Repair<D>[] {
  if (setting === undefined) return [];
  const { field, names } = setting;
  const kind = setting.server as DatabaseName;
  const server = { ...draft.servers[kind], [field]: [...new Set([...names, ...(draft.servers[kind]?.[field] ?? [])])] };
  return [{ draft: { ...draft, servers: { ...draft.servers, [kind]: server } }, keptAfter: 'another-error' }];
}

/** The developer's own SQLite file must not be the start of a run, and its folder may not exist. */
export function moveDataFiles<D extends BaseDraft>({ draft, failure }: Case<D>): readonly Repair<D>[] {
  const values = Object.entries(draft.fileVariables).flatMap(([name, value]) => {
    const [, scheme = '', file] = /^(file:|sqlite:)?(?:.*\/)?([\w.-]+\.(?:db|sqlite3?))$/.exec(value) ?? [];
    const isCause = file !== undefined && (failure.message.includes(file) || /SQLITE_CANTOPEN|open database/.test(failure.message));
    return isCause ? [[name, `${scheme}${DATA_FOLDER}/${file}`] as const] : [];
  });
  return [{ draft: { ...draft, env: { ...draft.env, ...Object.fromEntries(values) } }, keptAfter: 'another-error' }];
}

export function changeSetup<D extends BaseDraft>({ draft, failure, project }: Case<D>): readonly Repair<D>[] {
  const failed = failure.step === undefined ? undefined : stepsOf(draft)[failure.step];
  if (failed === undefined) {
    if (LACKS_TABLE.test(failure.message))
      return project.schemas.map((schema) => ({ draft: { ...draft, schema }, keptAfter: 'next-phase' }));
    const withoutSetup = withNote({ ...draft, schema: null, seed: null }, 'The service creates its tables itself, so there is no `setup`.');
    return draft.schema !== null && EXISTS_ALREADY.test(failure.message) ? [{ draft: withoutSetup, keptAfter: 'success' }] : [];
  }
  const note = `Left out of \`setup\`: ${describeStep(failed)}, because ${firstLine(failure)}`;
  const withoutInitScripts = { ...draft, initScripts: draft.initScripts.filter((step) => step !== failed) };
  if (draft.initScripts.includes(failed)) return [{ draft: withNote(withoutInitScripts, note), keptAfter: 'another-error' }];
  if (failed === draft.seed)
    return project.seeds.filter((seed) => seed !== failed).map((seed) => ({ draft: { ...draft, seed }, keptAfter: 'next-phase' }));
  const others = project.schemas.filter((schema) => schema !== failed).map((schema) => ({ ...draft, schema }));
  const drafts = [...(EXISTS_ALREADY.test(failure.message) ? [{ ...draft, initScripts: [] }] : []), ...others];
  return drafts.map((other) => ({ draft: other, keptAfter: 'next-phase' }));
}

/** The service can do without its seeds, and may create its tables itself. */
export function leaveOutStep<D extends BaseDraft>({ draft, failure }: Case<D>): readonly Repair<D>[] {
  const failed = failure.step === undefined ? undefined : stepsOf(draft)[failure.step];
  if (failed === undefined) return [];
  const noted = withNote(draft, `Left out of \`setup\`: ${describeStep(failed)}, because ${firstLine(failure)}`);
  if (failed === draft.seed) return [{ draft: { ...noted, seed: null }, keptAfter: 'another-error' }];
  const followers = followersOf(draft.schema).filter((step) => step !== failed);
  if (followers.length < followersOf(draft.schema).length)
    return [{ draft: { ...noted, schema: { ...draft.schema, followers } }, keptAfter: 'another-error' }];
  return [{ draft: { ...noted, schema: null, seed: null }, keptAfter: 'success' }];
}

function leaveOutWorker({ draft, failure }: NodeCase): readonly Repair[] {
  if (draft.worker === null || failure.code !== 'LC_NOT_SIMULATED' || failure.node?.startsWith('worker-') !== true) return [];
  return [{ draft: withNote({ ...draft, worker: null }, `Left out: the ${firstLine(failure)}`), keptAfter: 'success' }];
}

function useBuiltEntry({ draft, failure }: NodeCase): readonly Repair[] {
  const { folder, entry } = draft.service;
  const within = posix.relative(folder, entry).replace(/\.ts$/, '.js');
  const paths = ['dist', 'build'].flatMap((output) =>
    [within.replace(/^src\//, ''), within].map((path) => posix.join(folder, output, path)),
  );
  const built = failure.step === undefined ? paths.find((path) => existsSync(path)) : undefined;
  if (built === undefined) return [];
  const note = `${entry} did not start, so the built file runs. Build it after each change.`;
  return [{ draft: withNote({ ...draft, service: { ...draft.service, entry: built } }, note), keptAfter: 'success' }];
}

/** A start script that was not understood may have led to a file that only exports the application. */
function useAnotherEntry({ draft, failure }: NodeCase): readonly Repair[] {
  const { folder, entry } = draft.service;
  const listens = (path: string): boolean => /\.listen\(|\bserve\(|server\.start\(/.test(textOfFile(path));
  if (failure.isIdle !== true) return [];
  const others = sourceFilesIn(folder).filter((path) => path !== entry && !path.includes('config') && listens(path));
  return others.slice(0, 2).map((path) => ({ draft: { ...draft, service: { ...draft.service, entry: path } }, keptAfter: 'success' }));
}

export function useDevelopmentMode<D extends BaseDraft>({ draft }: Case<D>): readonly Repair<D>[] {
  if (currentValue(draft, 'NODE_ENV') === 'development') return [];
  return [{ draft: withValues(draft, [['NODE_ENV', 'development']]), keptAfter: 'next-phase' }];
}

function useAnotherEnvFile({ draft, project, source }: NodeCase): readonly Repair[] {
  const others = project.envChoices.filter((choice) => choice !== draft.envChoice);
  return others.map((choice) => ({ draft: firstDraft(project, draft.service, source, choice), keptAfter: 'next-phase' }));
}

/** Those that answer the error come before the guesses. */
const REPAIRS = [
  (failed: Case<Draft>) => addDatabase(failed).filter(({ draft }) => !draft.databases.includes('rabbitmq')),
  moveDataFiles,
  setNamedVariables,
  changeSetup,
  replaceQuotedValues,
  (failed: NodeCase) => dropVariables(failed, failed.draft.service.env),
  fillBlankVariables,
  replaceSuspectValues,
  useDevelopmentMode,
  useAnotherEntry,
  useBuiltEntry,
  leaveOutWorker,
  leaveOutStep,
  useAnotherEnvFile,
];

/** Some of the drafts may equal the one that failed. */
export function* repairsOf(failed: NodeCase): Generator<Repair> {
  for (const repair of REPAIRS) yield* repair(failed);
}

/** The change that the simulator's own error names, if there is one. */
export const certainRepairOf = <D extends BaseDraft>(failed: Case<D>): D | undefined =>
  [...useItsPort(failed), ...addServerSetting(failed)][0]?.draft;

/** For a service that starts, but has no tables, or answers most writes with errors of its own. `between` come after the migrations. */
export function setupImprovementsOf<D extends BaseDraft>(
  draft: D,
  { hasTables, workflow, replay }: Exploration,
  files: Pick<Case<D>, 'project' | 'source'>,
  between: readonly D[] = [],
): readonly D[] {
  const replayed = replay?.requests.map(({ failure }) => ({
    succeeded: failure === null,
    status: Number(/^status (\d+)/.exec(failure ?? '')?.[1] ?? 0),
    reason: failure ?? '',
  }));
  const writes = replayed ?? workflow?.report.filter((row) => row.writes) ?? [];
  const serverErrors = writes.filter(({ status }) => (status ?? 0) >= 500);
  const isBroken = serverErrors.length > 0 && writes.filter(({ succeeded }) => succeeded).length < writes.length / 2;
  const lacksTables = !hasTables || (isBroken && serverErrors.some(({ reason }) => /(not|n't) exist|no such|unknown column/i.test(reason)));
  const schemas = lacksTables ? files.project.schemas.filter((schema) => schema !== draft.schema) : [];
  return [
    ...schemas.map((schema) => ({ ...draft, schema })),
    ...between,
    ...(isBroken
      ? [...fillBlankVariables({ draft, source: files.source }), ...replaceSuspectValues({ draft })].map((repair) => repair.draft)
      : []),
  ];
}

/** The same for a Node.js service, which may also serve its description only in development. */
export function improvementsOf(draft: Draft, exploration: Exploration, files: Pick<NodeCase, 'project' | 'source'>): readonly Draft[] {
  const mayHideDescription =
    (exploration.replay ?? exploration.source) === null &&
    files.project.hasOpenApiPackage &&
    currentValue(draft, 'NODE_ENV') !== 'development';
  return setupImprovementsOf(draft, exploration, files, mayHideDescription ? [withValues(draft, [['NODE_ENV', 'development']])] : []);
}
