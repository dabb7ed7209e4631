/** Changes a draft until its services start, or until nothing is left to try. */
import type { Project } from '../project.ts';
import type { SourceVariables } from '../settings/source-variables.ts';
import { type Draft, fieldsOf } from './draft.ts';
import type { Exploration, Failure } from './exploration.ts';
import { certainRepairOf, improvementsOf, type Repair, repairsOf } from './repairs.ts';

export interface Attempt {
  readonly draft: Draft;
  readonly exploration: Exploration;
}

export interface StartSearch {
  readonly project: Project;
  readonly source: SourceVariables;
  /** Starts the services of a draft, and explores them. */
  tryDraft(draft: Draft): Promise<Exploration>;
}

const MOST_ATTEMPTS = 16;
/** No change of the definition installs a server or another Node.js. */
const OF_THIS_MACHINE = /^LC_(ENVIRONMENT|RUNTIME)$/;

/** The steps of the setup come before the start. */
const phaseOf = ({ step }: Failure): number => step ?? Number.POSITIVE_INFINITY;

/** Logs hold times and process ids. */
const gistOf = ({ message }: Failure): string => message.replace(/\d+/g, '0');

function isProgress(before: Failure, { failure, hasTables }: Exploration, { keptAfter }: Repair): boolean {
  if (failure === null) return keptAfter !== 'success' || hasTables;
  if (keptAfter === 'success') return false;
  if (keptAfter === 'next-phase') return phaseOf(failure) > phaseOf(before);
  return phaseOf(failure) >= phaseOf(before) && gistOf(failure) !== gistOf(before);
}

const countSuccesses = ({ workflow }: Exploration): number => workflow?.report.filter(({ succeeded }) => succeeded).length ?? 0;

function isImprovement(before: Exploration, after: Exploration): boolean {
  if (after.failure !== null || (before.hasTables && !after.hasTables)) return false;
  const hasMore = (after.hasTables && !before.hasTables) || (after.source !== null && before.source === null);
  return hasMore || countSuccesses(after) > countSuccesses(before);
}

/** Returns the attempt that got furthest. */
export async function findStart(first: Draft, { project, source, tryDraft }: StartSearch): Promise<Attempt> {
  const tried = new Set<string>();
  /** Returns null for a draft that was tried before, or after the last attempt. */
  const tryNew = async (draft: Draft): Promise<Attempt | null> => {
    const key = JSON.stringify(fieldsOf(draft));
    if (tried.has(key) || tried.size >= MOST_ATTEMPTS) return null;
    tried.add(key);
    const exploration = await tryDraft(draft);
    const { failure } = exploration;
    const corrected = failure === null ? undefined : certainRepairOf({ draft, failure, project, source });
    return (corrected && (await tryNew(corrected))) ?? { draft, exploration };
  };
  const advance = async ({ draft, exploration: before }: Attempt): Promise<Attempt | null> => {
    const { failure } = before;
    if (failure === null) {
      for (const other of improvementsOf(draft, before, { project, source })) {
        const attempt = await tryNew(other);
        if (attempt !== null && isImprovement(before, attempt.exploration)) return attempt;
      }
    } else if (!OF_THIS_MACHINE.test(failure.code)) {
      for (const repair of repairsOf({ draft, failure, project, source })) {
        const attempt = await tryNew(repair.draft);
        if (attempt !== null && isProgress(failure, attempt.exploration, repair)) return attempt;
      }
    }
    return null;
  };
  let best = (await tryNew(first)) as Attempt;
  for (let next = await advance(best); next !== null; next = await advance(best)) best = next;
  return best;
}
