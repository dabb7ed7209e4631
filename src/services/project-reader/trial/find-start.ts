/** Changes a draft until its services start, or until nothing is left to try. */
import type { Project } from '../project.ts';
import type { SourceVariables } from '../settings/source-variables.ts';
import { type BaseDraft, type Draft, type Fields, fieldsOf } from './draft.ts';
import type { Exploration, Failure } from './exploration.ts';
import { countReplayed } from './har-trial.ts';
import { pageFailureOf } from './observations.ts';
import { certainRepairOf, improvementsOf, type Repair, repairsOf } from './repairs.ts';

export interface Attempt<D extends BaseDraft = Draft> {
  readonly draft: D;
  readonly exploration: Exploration;
}

export interface StartSearch {
  readonly project: Project;
  readonly source: SourceVariables;
  /** Starts the services of a draft, and explores them. */
  tryDraft(draft: Draft): Promise<Exploration>;
}

/** How the drafts of one runner are tried and changed. */
interface Strategy<D extends BaseDraft> {
  readonly mostAttempts: number;
  /** Called before each repair. Returns true to stop repairing this failure. */
  givesUpOn?(failure: Failure): boolean;
  fieldsOf(draft: D): Fields;
  tryDraft(draft: D): Promise<Exploration>;
  /** The change that the error itself names, or that was observed. */
  certainRepairOf(draft: D, exploration: Exploration): D | undefined;
  repairsOf(draft: D, failure: Failure, exploration: Exploration): Iterable<Repair<D>>;
  /** Gets each draft that has got further than all before it. */
  readonly onBest?: ((draft: D) => void) | undefined;
  improvementsOf(draft: D, exploration: Exploration): readonly D[];
}

const MOST_ATTEMPTS = 20;
/** No change of the definition installs a server or another Node.js. */
const OF_THIS_MACHINE = /^LC_(ENVIRONMENT|RUNTIME)$/;

/** The steps of the setup come before the start. */
const phaseOf = ({ step }: Failure): number => step ?? Number.POSITIVE_INFINITY;

/** Logs hold times and process ids. */
const gistOf = ({ message }: Failure): string => message.replace(/\d+/g, '0');

const countConnections = ({ facts }: Exploration): number => (facts ? facts.connected.length + Number(facts.hasServiceConnected) : 0);

function isProgress(earlier: Exploration, later: Exploration, { keptAfter }: Repair<BaseDraft>): boolean {
  const [before, { failure, hasTables }] = [earlier.failure as Failure, later];
  if (failure === null) return keptAfter !== 'success' || hasTables;
  if (keptAfter === 'success') return false;
  if (keptAfter === 'connection' && countConnections(later) > countConnections(earlier)) return true;
  if (keptAfter !== 'another-error') return phaseOf(failure) > phaseOf(before);
  return phaseOf(failure) >= phaseOf(before) && gistOf(failure) !== gistOf(before);
}

const countSuccesses = ({ workflow, replay }: Exploration): number =>
  workflow?.report.filter(({ succeeded }) => succeeded).length ?? countReplayed(replay);

export function isImprovement(before: Exploration, after: Exploration): boolean {
  if (after.failure !== null || (before.facts?.hasServiceConnected && !after.facts?.hasServiceConnected)) return false;
  if (countConnections(after) > countConnections(before)) return true;
  if (before.hasTables && !after.hasTables) return false;
  if (pageFailureOf(before) !== null && pageFailureOf(after) === null && countSuccesses(after) >= countSuccesses(before)) return true;
  const hasMore = (after.hasTables && !before.hasTables) || (after.source !== null && before.source === null);
  return hasMore || countSuccesses(after) > countSuccesses(before);
}

/** Returns the attempt that got furthest. */
export async function searchStart<D extends BaseDraft>(first: D, strategy: Strategy<D>): Promise<Attempt<D>> {
  const tried = new Set<string>();
  /** Returns null for a draft that was tried before, or after the last attempt. */
  const tryNew = async (draft: D): Promise<Attempt<D> | null> => {
    const key = JSON.stringify(strategy.fieldsOf(draft));
    if (tried.has(key) || tried.size >= strategy.mostAttempts) return null;
    tried.add(key);
    const exploration = await strategy.tryDraft(draft);
    const corrected = strategy.certainRepairOf(draft, exploration);
    const next = corrected && (await tryNew(corrected));
    // A server that this machine lacks must not spoil a start that works without it.
    return !next || (exploration.failure === null && OF_THIS_MACHINE.test(next.exploration.failure?.code ?? ''))
      ? { draft, exploration }
      : next;
  };
  const advance = async ({ draft, exploration: before }: Attempt<D>): Promise<Attempt<D> | null> => {
    const { failure } = before;
    strategy.onBest?.(draft);
    if (failure === null) {
      for (const other of strategy.improvementsOf(draft, before)) {
        const attempt = await tryNew(other);
        if (attempt !== null && isImprovement(before, attempt.exploration)) return attempt;
      }
    } else if (!OF_THIS_MACHINE.test(failure.code)) {
      for (const repair of strategy.repairsOf(draft, failure, before)) {
        if (strategy.givesUpOn?.(failure)) break;
        const attempt = await tryNew(repair.draft);
        if (attempt !== null && isProgress(before, attempt.exploration, repair)) return attempt;
      }
    }
    return null;
  };
  let best = (await tryNew(first)) as Attempt<D>;
  for (let next = await advance(best); next !== null; next = await advance(best)) best = next;
  return best;
}

/** The same for a Node.js service in the simulator. */
export const findStart = (first: Draft, { tryDraft, ...files }: StartSearch): Promise<Attempt> =>
  searchStart(first, {
    mostAttempts: MOST_ATTEMPTS,
    fieldsOf,
    tryDraft,
    certainRepairOf: (draft, { failure }) => (failure === null ? undefined : certainRepairOf({ draft, failure, ...files })),
    repairsOf: (draft, failure) => repairsOf({ draft, failure, ...files }),
    improvementsOf: (draft, exploration) => improvementsOf(draft, exploration, files),
  });
