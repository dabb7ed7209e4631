/** Findings and their names. A name is made from data, so rewording a message cannot change it. */

import { type Experiment, isWholeRun, type OperationCall, type Outcome } from '../../experiments/index.ts';
import { faultFindingKinds, faultOf } from '../../faults/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { isEmpty, keeping, leadingFact } from '../effects/difference.ts';
import type { Trial } from '../effects/effects.ts';
import type { CallFailure, Objection } from './judge.ts';
import type { BlamedSteps, Cause, Remedy } from './remedy.ts';

/** In the order in which findings are listed: wrong data first. */
export const findingKinds = [
  'upgrade',
  'race',
  ...faultFindingKinds,
  'check',
  'assertion',
  'answer',
  'error',
  'calendar',
  'broken',
  'stays-down',
  'crash',
] as const;

export type FindingKind = (typeof findingKinds)[number];

/**
 * The kinds of damage, the worst first. `amount` is a wrong amount, an exceeded limit or a wrong outside call. `data` is duplicated or
 * lost data, `counter` any other wrong number, and `log` a wrong row that no request reads. Two kinds are minor: `empty-table` (the race
 * needs an empty table) and `server-error` (the losing request fails, but no data is wrong).
 */
export const impacts = ['amount', 'data', 'counter', 'other', 'log', 'empty-table', 'server-error'] as const;

export type Impact = (typeof impacts)[number];

export interface FindingRequest {
  readonly operation: string;
  /** The request's method and path. Null if the operation sends no HTTP request. */
  readonly route: string | null;
  /** Present if the request ended before the overlap, but sent one of the cause's statements. */
  readonly isEarlier?: true;
}

/** One cause of failures. */
export interface DescribedFinding {
  /** Begins with the kind, such as `race:checkout+checkout:payments.example`. It does not depend on seeds, line numbers or generated values. */
  readonly name: string;
  readonly kind: FindingKind;
  /** One sentence. */
  readonly summary: string;
  /** The lines below the summary, such as the rows that differ. */
  readonly details: readonly string[];
  /** The damage in the application's own words, as a headline. Absent: the summary says it. */
  readonly harm?: string;
  /** @internal The requests that reproduce the finding. Absent for a finding of a seed. */
  readonly requests?: readonly FindingRequest[];
  /** @internal The fault that is needed to reproduce the finding, in sentences. Absent for a plain overlap. */
  readonly fault?: string;
  /** @internal The worst damage of its cause. Absent: `other`. */
  readonly impact?: Impact;
  /** @internal A worse harm, or an error, that the same cause gives in another run. */
  readonly otherHarm?: string;
  /** Present for most findings of the serial comparison. */
  readonly cause?: Cause;
  /** The best comes first. */
  readonly remedies?: readonly Remedy[];
  /** Its broader and narrower names, and those that the same cause has with other operations. `accept` and `--only` take them too. */
  readonly aliases?: readonly string[];
  /** @internal Present if a later finding shares its name. Commands and `accept` then need this narrower name. */
  readonly exactName?: string;
  /** @internal It has been repeated on the running processes, but not yet on new processes. */
  readonly isUnconfirmed?: boolean | undefined;
  /** @internal True if `only` names a different finding. */
  readonly isOtherRace?: boolean;
  /** @internal True if this may be the `only` finding after a code change. */
  readonly resemblesAsked?: boolean;
  /** @internal The finding's name in earlier releases. Absent if the name is unchanged. */
  readonly releasedName?: string;
  /** @internal One name for each other group of operations that shows this cause. A fix has to end those too. */
  readonly namesOfOtherPairs?: readonly string[];
  /** @internal Identifies a finding whose name, details or aliases may still change. If it is absent, the name identifies the finding. */
  readonly causeId?: string;
  /** @internal The operations, tables, columns and files of its runs. Hiding a secret leaves them alone. */
  readonly identifiers?: readonly string[];
  /** @internal Of a deadlock: the tables of the statements that waited for each other, as in the `reads` of a step. */
  readonly deadlockTables?: readonly string[];
}

/** A difference from every serial run that only a guess excuses. With `strict` it is a finding. */
export interface ReviewItem extends Pick<DescribedFinding, 'name' | 'summary' | 'harm' | 'aliases'> {
  /** @internal As in a finding. */
  readonly deadlockTables?: readonly string[];
  /** @internal As in a finding. */
  readonly identifiers?: readonly string[];
  /** The id of the guess in the table of excuses. */
  readonly excuse: string;
  /** Why the difference may be harmless, as a clause. */
  readonly reason: string;
}

/** What fresh processes did. It is plain data, and can be read without running anything. */
export interface Evidence {
  readonly experiment: Experiment;
  /** Null if a service kept the experiment from ending. */
  readonly outcome: Outcome | null;
  /** The nearest serial run. Absent for a crash. */
  readonly serial?: Trial;
  /** The table, key or host that gives the finding its name, as in the `reads` of a step. Absent if only answers differ. */
  readonly damaged?: string;
  /** The steps of the cause. Those of a cycle are steps of `outcome`. */
  readonly blamed?: BlamedSteps;
  /** The calls that the cause blames. Absent: the experiment's calls. */
  readonly blamedCalls?: readonly OperationCall[];
  /** The first step of each later conflict that has the same cause. */
  readonly sites?: readonly ServiceStep[];
  /** That of the runner's reply. */
  readonly runId: number | undefined;
  /** In real time: of `tried` runs of the experiment, `seen` gave the finding. */
  readonly repeats?: { readonly seen: number; readonly tried: number } | undefined;
}

export interface ComparisonFinding extends DescribedFinding {
  readonly evidence: Evidence;
}

/** The name for commands and for `accept`. */
export const exactNameOf = (finding: DescribedFinding): string => finding.exactName ?? finding.name;

export const withAliases = ({ name, aliases = [] }: Pick<DescribedFinding, 'name' | 'aliases'>): readonly string[] => [name, ...aliases];

export const headlineOf = ({ harm, summary }: Pick<DescribedFinding, 'harm' | 'summary'>): string => harm ?? summary;

/** The operations of an experiment as part of a name. A third call counts only if it is of a third operation. */
export function labelOf(operations: readonly string[]): string {
  const distinct = [...new Set(operations)];
  return (distinct.length > 1 ? distinct : operations.slice(0, 2)).sort().join('+');
}

/** The races of an operation with its own job are found with its pair. */
export function labelOfExperiment(experiment: Experiment): string {
  if ('travelMs' in experiment.schedule) return experiment.schedule.service ?? '';
  if (isWholeRun(experiment)) return '';
  const operations = experiment.calls.map(({ operation }) => operation);
  return faultOf(experiment) === undefined ? labelOf([...operations, ...operations]) : (operations[0] as string);
}

export function kindOf({ kind, trial }: Objection): FindingKind {
  const fault = faultOf(trial.experiment);
  return (kind === 'error' || kind === 'answer') && !['repeats', 'delays', 'replays'].includes(fault?.effect ?? '')
    ? kind
    : (fault?.findingKind ?? 'race');
}

export const nameOfFailure = (failure: CallFailure): string => (failure.kind === 'fault' ? failure.name : failure.kind);

/** A part of released names, which users have in `accept` and in their tests. It decides nothing else, and must not change. */
const LAST_IN_RELEASED_NAMES = /history|audit|(^|_)logs?$/i;

export const withoutFocus = (objection: Objection): Objection =>
  'difference' in objection ? { ...objection, difference: { ...objection.difference, focus: undefined } } : objection;

/** The damaged table, key or host (preferably the cause's), or the `place` of a `FaultFailure`. Empty if only answers differ. */
export function placeOf(objection: Objection): string {
  if (objection.kind === 'results' && objection.difference.focus !== undefined) return objection.difference.focus.place;
  if (objection.kind === 'effects') {
    const preferred = keeping(
      objection.difference,
      ({ fact }) => fact.place === objection.difference.focus?.place || !LAST_IN_RELEASED_NAMES.test(fact.place),
    );
    return leadingFact(isEmpty(preferred) ? objection.difference : preferred).place;
  }
  if (objection.kind === 'results') return objection.difference.actual.map(({ fact }) => fact.place).sort()[0] ?? '';
  return objection.kind === 'error' && objection.failure.kind === 'fault' ? objection.failure.place : '';
}

/** A table, the pattern of a key or a host, as the last part of a finding's name. */
export const placeInName = (place: string): string => place.replace(/[:._-]?#/g, '') || 'key';

export const placeOfJob = (name: string): string => name.replace(/[^\p{L}\d_]+/gu, '-');

export function nameOf(objection: Objection): string {
  const place = placeOf(objection);
  const { experiment } = objection.trial;
  const label = isWholeRun(experiment) ? [] : [labelOfExperiment(experiment)];
  return [kindOf(objection), ...label, ...(place === '' ? [] : [placeInName(place)])].join(':');
}

export const hasPendingRemedy = ({ remedies = [] }: DescribedFinding): boolean => remedies.some(({ status }) => status === 'pending');

const MINOR_REASONS: { readonly [impact in Impact]?: string } = {
  'empty-table': 'Minor, only while the table is empty',
  'server-error': 'Minor, no wrong data',
};

/** Returns why the finding is minor, or undefined if it is not. */
export const minorReasonOf = (finding: DescribedFinding): string | undefined => MINOR_REASONS[finding.impact ?? 'other'];
