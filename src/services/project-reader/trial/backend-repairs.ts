/** What to try after the start or the setup of a backend on real processes has failed. */

import type { Backend } from '../backends/backend.ts';
import { readEnvChoice } from '../settings/env-choices.ts';
import { type BackendDraft, backendFieldsOf, firstBackendDraft, withStart, workerNameOf } from './backend-draft.ts';
import type { Exploration, Failure } from './exploration.ts';
import { type Attempt, searchStart } from './find-start.ts';
import {
  addDatabase,
  type Case,
  changeSetup,
  fillBlankVariables,
  firstLine,
  leaveOutStep,
  type Repair,
  removeGuesses,
  replaceQuotedValues,
  replaceSuspectValues,
  setNamedVariables,
  setupImprovementsOf,
  withNote,
} from './repairs.ts';

type BackendCase = Case<BackendDraft> & { readonly project: Backend };

/** Each start takes real time. */
const MOST_ATTEMPTS = 12;
/** What shells, Python, Node.js, Bundler, Composer, Go, Maven and Gradle say if something is not installed. */
const NOT_INSTALLED =
  /: (command )?not found|No module named|Couldn't import Django|Cannot find (module|package)|GemNotFound|Could not find .* in (locally installed gems|any of the sources)|cannot load such file|vendor\/autoload\.php|GOPROXY=off|missing go\.sum entry|offline mode|UnknownHostException|(wget|curl): Failed to fetch/;

export const lacksDependencies = ({ message }: Failure): boolean => NOT_INSTALLED.test(message);

/** The message of a real process's failure ends with its last lines, each indented. */
function withPrintedError(failure: Failure): Failure {
  const lines = failure.message.match(/(?<=^ {2}).+/gm) ?? [];
  return { ...failure, printed: lines.findLast((line) => /error|exception|fatal|not found/i.test(line)) ?? lines.at(-1) };
}

function useAnotherStart({ draft, failure, project }: BackendCase): readonly Repair<BackendDraft>[] {
  if (failure.step !== undefined || failure.node?.startsWith('worker') === true) return [];
  const later = project.starts.slice(project.starts.indexOf(draft.start) + 1);
  const note = `Not used: \`${draft.start.command}\` (${draft.start.source}), because ${firstLine(failure)}`;
  // A production server is often not installed on a developer's machine. The error of the usual server then says more.
  const keptAfter = lacksDependencies(failure) && !draft.start.isUsual ? 'another-error' : 'success';
  return later.map((start) => ({ draft: withStart(withNote(draft, note), start), keptAfter }));
}

function leaveOutWorker({ draft, failure }: BackendCase): readonly Repair<BackendDraft>[] {
  const failed = draft.workers.find((_, index) => failure.node?.startsWith(`${workerNameOf(index)}-`));
  if (failed === undefined) return [];
  const workers = draft.workers.filter((worker) => worker !== failed);
  const single = withNote({ ...draft, singleWorkers: [...draft.singleWorkers, failed] }, `The worker \`${failed}\` does not start twice.`);
  return [
    ...(lacksDependencies(failure) ? [] : [{ draft: single, keptAfter: 'success' } as const]),
    {
      draft: withNote({ ...draft, workers }, `Left out: the worker \`${failed}\`, because ${firstLine(failure)}`),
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

const useOwnSettings = ({ draft, project }: BackendCase): readonly Repair<BackendDraft>[] => removeGuesses(draft, project.env);

function useAnotherEnvFile({ draft, project }: BackendCase): readonly Repair<BackendDraft>[] {
  // Only the first choice was checked for settings that select SQLite.
  const others = project.envChoices.filter(
    (choice) => choice !== draft.envChoice && !/sqlite/i.test(Object.values(readEnvChoice(choice)).join()),
  );
  return others.map((choice) => ({ draft: withStart(firstBackendDraft(project, choice), draft.start), keptAfter: 'next-phase' }));
}

/** Those that answer the error come before the guesses. No variable installs a dependency. */
function repairsOf(failed: BackendCase): readonly Repair<BackendDraft>[] {
  const repairs = lacksDependencies(failed.failure)
    ? [changeSetup, useAnotherStart, leaveOutWorker, leaveOutStep]
    : [
        useOneInstance,
        addDatabase,
        setNamedVariables,
        changeSetup,
        leaveOutWorker,
        useOwnSettings,
        replaceQuotedValues,
        fillBlankVariables,
        useAnotherStart,
        replaceSuspectValues,
        leaveOutStep,
        useAnotherEnvFile,
      ];
  return repairs.flatMap((repair) => repair(failed));
}

/** Returns the attempt that got furthest. */
export function findBackendStart(
  first: BackendDraft,
  backend: Backend,
  tryDraft: (draft: BackendDraft) => Promise<Exploration>,
): Promise<Attempt<BackendDraft>> {
  const files = { project: backend, source: backend.source };
  return searchStart(first, {
    mostAttempts: MOST_ATTEMPTS,
    fieldsOf: backendFieldsOf,
    tryDraft,
    certainRepairOf: () => undefined,
    repairsOf: (draft, failure) => repairsOf({ draft, failure: withPrintedError(failure), ...files }),
    improvementsOf: (draft, exploration) => setupImprovementsOf(draft, exploration, files),
  });
}
