/** What to try after the start or the setup of a backend on real processes has failed. */

import { complaintIn } from '../../real-runner/index.ts';
import { type Backend, WORKER_ADVICE } from '../backends/backend.ts';
import { hasMainDatabase } from '../backends/clients.ts';
import { kindNamedIn } from '../database-kinds.ts';
import { readEnvChoice } from '../settings/env-choices.ts';
import {
  type BackendDraft,
  backendFieldsOf,
  firstBackendDraft,
  schemasFor,
  withDatabases,
  withStart,
  workerNameOf,
} from './backend-draft.ts';
import { stepsOf } from './draft.ts';
import type { Exploration, Failure } from './exploration.ts';
import { type Attempt, searchStart } from './find-start.ts';
import { otherDatabasesOf, pageFailureOf, withDatabaseName, withObservations } from './observations.ts';
import {
  addDatabase,
  type Case,
  changeSetup,
  dropVariables,
  fillBlankVariables,
  firstLine,
  leaveOutStep,
  type Repair,
  replaceQuotedValues,
  replaceSuspectValues,
  setNamedVariables,
  setupImprovementsOf,
  withNote,
} from './repairs.ts';
import { sqliteSchemasOf } from './sqlite-draft.ts';

type BackendCase = Case<BackendDraft> & { readonly project: Backend; readonly exploration: Exploration };

/** Each start takes real time. */
const MOST_ATTEMPTS = 20;
const MOST_SAME_ERRORS = 3;
/** What shells, Python, Node.js, Bundler, Composer, Go, Maven and Gradle say if something is not installed. */
const NOT_INSTALLED =
  /: (command )?not found|No module named|Couldn't import Django|Cannot find (module|package)|GemNotFound|Could not find .* in (locally installed gems|any of the sources)|cannot load such file|vendor\/autoload\.php|GOPROXY=off|missing go\.sum entry|offline mode|UnknownHostException|(wget|curl): Failed to fetch/;
/** The errors that Node.js, Java, `go:embed` and frameworks' asset helpers print if build output is missing. */
const NOT_BUILT =
  /(Cannot find module|ENOENT|No such file or directory)(?!.*node_modules).*[/'"](dist|build|out|\.output)[/'"]|Unable to access jarfile|pattern \S+: (no matching files|cannot embed)|Vite manifest not found/;

export const lacksBuild = ({ message }: Failure): boolean => NOT_BUILT.test(message);
export const lacksDependencies = ({ message }: Failure): boolean => NOT_INSTALLED.test(message);

/** The message of a real process's failure ends with its last lines, each indented. */
export function withPrintedError(failure: Failure): Failure {
  const lines = failure.message.match(/(?<=^ {2}).+/gm) ?? [];
  return { ...failure, printed: complaintIn(lines) ?? lines.at(-1) };
}

function useAnotherStart({ draft, failure, project }: BackendCase): readonly Repair<BackendDraft>[] {
  if (failure.step !== undefined || failure.node?.startsWith('worker') === true) return [];
  const later = project.starts.slice(project.starts.indexOf(draft.start) + 1);
  const note = `Not used: \`${draft.start.command}\` (${draft.start.source}), because ${firstLine(failure)}`;
  // The error of a command that is installed says more.
  const keptAfter = lacksDependencies(failure) && !draft.start.isUsual ? 'another-error' : 'connection';
  return later.map((start) => ({ draft: withStart(withNote(draft, note), start), keptAfter }));
}

export const describeFailedWorker = (command: string, failure: Failure): string =>
  `Left out: the worker \`${command}\`, because ${firstLine(failure).replace(/\.$/, '')}. Its jobs do not run until you ${WORKER_ADVICE}.`;

function leaveOutWorker({ draft, failure }: BackendCase): readonly Repair<BackendDraft>[] {
  const failed = draft.workers.find((_, index) => failure.node?.startsWith(`${workerNameOf(index)}-`));
  if (failed === undefined) return [];
  const workers = draft.workers.filter((worker) => worker !== failed);
  const single = withNote({ ...draft, singleWorkers: [...draft.singleWorkers, failed] }, `The worker \`${failed}\` does not start twice.`);
  return [
    ...(lacksDependencies(failure) ? [] : [{ draft: single, keptAfter: 'success' } as const]),
    {
      draft: withNote({ ...draft, workers }, describeFailedWorker(failed, failure)),
      keptAfter: 'another-error',
    },
  ];
}

/** The first instance has started, and may keep a file locked. */
function useOneInstance({ draft, failure }: BackendCase): readonly Repair<BackendDraft>[] {
  if (failure.node !== 'web-2') return [];
  const note = `One instance runs, because a second does not start: ${firstLine(failure)}`;
  return [{ draft: withNote({ ...draft, nodes: 1 }, note), keptAfter: 'another-error' }];
}

const useOwnSettings = (failed: BackendCase): readonly Repair<BackendDraft>[] => dropVariables(failed, failed.project.env);

function useAnotherDatabase(failed: BackendCase): readonly Repair<BackendDraft>[] {
  if (failed.exploration.facts === undefined) return addDatabase(failed);
  return otherDatabasesOf(failed.draft, failed.exploration, failed.project).map((draft) => ({ draft, keptAfter: 'connection' }));
}

/** A service that has reached an empty database may say so in any words. */
function useAnySchema({ draft, project, exploration }: BackendCase): readonly Repair<BackendDraft>[] {
  const schemas = draft.schema === null && exploration.facts?.hasServiceConnected ? project.schemas : [];
  return schemas.map((schema) => ({ draft: { ...draft, schema }, keptAfter: 'next-phase' }));
}

/** The service may have an installer among its pages. */
function leaveOutSqlFile(failed: BackendCase): readonly Repair<BackendDraft>[] {
  const isSearched = failed.draft.schema !== null && 'followers' in failed.draft.schema;
  return leaveOutStep(failed).map((repair) => (isSearched ? { ...repair, keptAfter: 'another-error' } : repair));
}

function useAnotherEnvFile({ draft, project }: BackendCase): readonly Repair<BackendDraft>[] {
  // Only the first choice was checked for settings that select SQLite.
  const others = project.envChoices.filter(
    (choice) => choice !== draft.envChoice && (draft.sqlite || !/sqlite/i.test(Object.values(readEnvChoice(choice)).join())),
  );
  return others.map((choice) => ({ draft: withStart(firstBackendDraft(project, choice), draft.start), keptAfter: 'next-phase' }));
}

/** Lists targeted repairs first, then guesses. Changes to variables are skipped if a dependency or the build output is missing. */
function repairsOf(failed: BackendCase): readonly Repair<BackendDraft>[] {
  const { draft, failure, project } = failed;
  if ('path' in (stepsOf(draft)[failure.step ?? -1] ?? {}))
    return project.isFixed ? [] : [...changeSetup(failed), ...leaveOutSqlFile(failed)];
  const answers = [useOneInstance, setNamedVariables, useAnotherDatabase, changeSetup, leaveOutWorker, replaceQuotedValues, useAnySchema];
  // Retrying a setup step reruns the earlier migrations, so variables are guessed only if the error mentions a key or secret.
  const mayLackKey = failure.step === undefined || /key|token|secret|credential/i.test(failure.printed ?? '');
  const blankOrStep = mayLackKey ? [fillBlankVariables, leaveOutStep] : [leaveOutStep];
  // A repeated error ends the search, so try only one other start command before the other kinds of repair.
  const useNextStart = (each: BackendCase): readonly Repair<BackendDraft>[] => useAnotherStart(each).slice(0, 1);
  const guesses = [useNextStart, ...blankOrStep, useAnotherStart, useOwnSettings, replaceSuspectValues, useAnotherEnvFile];
  const repairs =
    lacksDependencies(failure) || lacksBuild(failure)
      ? [changeSetup, useAnotherStart, leaveOutWorker, leaveOutStep]
      : [...answers, ...guesses];
  return repairs.flatMap((repair) => repair(failed)).filter((repair) => !project.isFixed || repair.draft.schema === draft.schema);
}

/** For a service that starts. One that serves pages without a database may be only the front end. */
function improvementsOf(started: Omit<BackendCase, 'failure'>): readonly BackendDraft[] {
  const { draft, exploration, project } = started;
  const [{ facts }, broken] = [exploration, pageFailureOf(exploration)];
  const isUnconnected =
    facts?.hasServiceConnected === false && (broken !== null || (facts.page?.isHtml === true && facts.page.status !== 404));
  const failed = { ...started, failure: broken ?? ({ code: 'LC_USAGE', message: 'it connects to no database' } as const) };
  const repairs = [
    ...(broken === null ? [] : [setNamedVariables, changeSetup, useOwnSettings]),
    ...(isUnconnected ? [useAnotherStart] : []),
  ];
  return [
    ...(broken !== null || isUnconnected || (!facts?.connected.length && facts?.refusals.length)
      ? otherDatabasesOf(draft, exploration, project)
      : []),
    ...setupImprovementsOf(draft, exploration, started),
    ...repairs.flatMap((repair) => repair(failed)).map((repair) => repair.draft),
  ].filter(({ schema }) => !project.isFixed || schema === draft.schema);
}

function certainRepairOf(tried: Omit<BackendCase, 'failure'>, backend: Backend): BackendDraft {
  const { draft, exploration } = tried;
  const { failure } = exploration;
  // The project may only have a client for the server that this machine lacks.
  const others = draft.databases.filter((kind) => kind !== kindNamedIn(failure?.message ?? ''));
  if (failure?.code === 'LC_ENVIRONMENT' && exploration.facts && hasMainDatabase(others) && !backend.isFixed)
    return withDatabases(withNote(draft, `Left out of \`databases\`, because ${firstLine(failure)}`), others, backend);
  // A later command would otherwise be rejected for a variable that is merely missing.
  const completed = failure !== null && draft.start !== backend.starts[0] ? setNamedVariables({ ...tried, failure })[0]?.draft : undefined;
  return withObservations(completed ?? draft, exploration, backend);
}

export interface AttemptListener {
  onAttempt(draft: BackendDraft): void;
  onResult(exploration: Exploration): void;
  /** Gets each draft that has got further than all before it. */
  onBest(draft: BackendDraft): void;
  /** Called when the search stops because `count` attempts have failed with the same error. */
  onRepeatedError(count: number): void;
}

/** Returns a key for comparing errors. Numbers are masked, because logs contain timestamps and process ids. */
const errorOf = (failure: Failure): string => `${failure.step} ${firstLine(withPrintedError(failure)).replace(/\d+/g, '0')}`;

/** Returns the attempt that got furthest. */
export async function findBackendStart(
  first: BackendDraft,
  backend: Backend,
  tryDraft: (draft: BackendDraft) => Promise<Exploration>,
  listener?: AttemptListener,
): Promise<Attempt<BackendDraft>> {
  const caseOf = (draft: BackendDraft, exploration: Exploration): Omit<BackendCase, 'failure'> => ({
    draft,
    exploration,
    project: { ...backend, schemas: draft.sqlite ? sqliteSchemasOf(backend, draft.sqlite.file) : schemasFor(backend, draft.databases) },
    source: backend.source,
  });
  const errors: string[] = [];
  const best = await searchStart(first, {
    mostAttempts: MOST_ATTEMPTS,
    givesUpOn(failure) {
      const isRepeated = errors.filter((error) => error === errorOf(failure)).length >= MOST_SAME_ERRORS;
      if (isRepeated) listener?.onRepeatedError(MOST_SAME_ERRORS);
      return isRepeated;
    },
    fieldsOf: backendFieldsOf,
    async tryDraft(draft) {
      listener?.onAttempt(draft);
      const exploration = await tryDraft(draft);
      listener?.onResult(exploration);
      if (exploration.failure !== null) errors.push(errorOf(exploration.failure));
      return exploration;
    },
    onBest: listener?.onBest,
    certainRepairOf: (draft, exploration) => certainRepairOf(caseOf(draft, exploration), backend),
    repairsOf: (draft, failure, exploration) => repairsOf({ ...caseOf(draft, exploration), failure: withPrintedError(failure) }),
    improvementsOf: (draft, exploration) => improvementsOf(caseOf(draft, exploration)),
  });
  return { ...best, draft: withDatabaseName(best.draft, best.exploration) };
}
