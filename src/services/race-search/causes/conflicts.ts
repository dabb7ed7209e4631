/**
 * Finds the statements behind an objection. A race needs a window: a call has read a table, and has not yet written what it decided,
 * while another call writes that table. Each table whose update was lost in its own window is a cause by itself.
 */
import { groupBy } from '../../../base/core/index.ts';
import type { ServiceStep, Work } from '../../experiments/index.ts';
import { solosOf } from '../cases/context.ts';
import { intersects, joinUses, nameOfFact } from '../cases/data-use.ts';
import { deadlockTablesIn } from '../deadlocks.ts';
import { type Difference, differingPaths, keeping, type Line, leadingFact } from '../effects/difference.ts';
import type { Trial } from '../effects/effects.ts';
import { changedFields } from '../effects/facts.ts';
import { fieldOf } from '../effects/values.ts';
import type { Objection } from '../judge.ts';
import type { Survey } from '../survey/survey.ts';

export interface Window {
  /** As in the `reads` of a step. */
  readonly table: string;
  readonly opening: ServiceStep;
  readonly closing: ServiceStep;
}

export interface Conflict {
  /** With only those differences that belong to this conflict. */
  readonly objection: Objection;
  /** Its window, or all that were open if it is not known which has caused the damage. */
  readonly windows: readonly Window[];
  readonly isCertain: boolean;
  /** The fields whose values differ, the places whose rows differ in number, and the errors. */
  readonly damage: readonly string[];
  /** Tells it from another conflict with the same operations and place. */
  readonly suffix: string;
}

/** The fields that differ are taken from so many rows of each table. */
const SAMPLED_ROWS = 20;

const deadlockOf = ({ outcome }: Trial): readonly string[] => deadlockTablesIn(outcome).map((table) => `deadlock ${table}`);

const isWrite = ({ kind, writes }: ServiceStep): boolean => kind !== 'commit' && writes.length > 0;
const windowAt = (opening: ServiceStep, closing = opening): Window => ({ table: opening.reads[0] ?? '', opening, closing });

/** The windows that are open after the step at `index`, on tables that others write. A write closes its window only with its commit. */
function windowsAfter(steps: readonly ServiceStep[], index: number, contested: readonly string[]): readonly Window[] {
  const reads = steps.slice(0, index + 1).filter(({ writes }) => writes.length === 0);
  const lastReads = new Map(reads.flatMap((step) => step.reads.map((table) => [table, step] as const)));
  return [...lastReads].flatMap(([table, opening]) => {
    const hiddenFrom = steps.slice(0, index + 1).findLastIndex(({ isInTransaction }) => !isInTransaction) + 1;
    const candidates = steps.slice(Math.max(hiddenFrom, steps.indexOf(opening) + 1));
    const closing = candidates.find((step) => isWrite(step) && intersects([table], step.writes));
    return closing !== undefined && intersects([table], contested) ? { table, opening, closing } : [];
  });
}

/** `solos` are in the order of the experiment's calls. */
function openWindows(survey: Survey, { experiment, outcome }: Trial, solos: readonly Trial[]): readonly Window[] {
  const stepsOf = (solo: Trial): readonly ServiceStep[] => survey.stepsOf(solo.outcome);
  const contestedFor = (solo: Trial): readonly string[] => {
    const others = solos.length === 1 ? solos : solos.filter((other) => other !== solo);
    const profiles = others.flatMap((other) => survey.profiles.get(other.experiment.calls[0]?.operation ?? '')?.data ?? []);
    return joinUses([...profiles, ...others.map((other) => survey.useOf(other.outcome))]).writes;
  };
  const hit = outcome.hit?.step;
  if (hit === undefined) {
    // Without a hold, the calls may have met in any of their windows.
    const afterReads = (solo: Trial): readonly Window[] =>
      stepsOf(solo).flatMap((step, i, steps) => windowsAfter(steps, i, contestedFor(solo)).filter(({ opening }) => opening === step));
    return solos.flatMap(afterReads);
  }
  const held = solos[0] as Trial;
  const steps = stepsOf(held);
  const index = steps.findIndex(({ signature, occurrence }) => signature === hit.signature && occurrence === hit.occurrence);
  const [before, after] = [steps.slice(0, index + 1), steps.slice(index + 1)];
  if (experiment.schedule.kind === 'retry') return [windowAt(before.findLast(isWrite) ?? hit, after.find(isWrite))];
  const windows = windowsAfter(steps, index, contestedFor(held));
  const opening = before.findLast(({ kind, reads }) => kind !== 'commit' && intersects(reads, contestedFor(held))) ?? hit;
  return windows.length > 0 ? windows : [windowAt(opening, after.find(isWrite))];
}

export function damageIn({ extra, missing }: Difference): readonly string[] {
  const [extras, missings] = [extra, missing].map((lines) => groupBy(lines, ({ fact }) => `${fact.place} ${fact.kind}`));
  const ofRows = (own: readonly Line[], others: readonly Line[] = []): readonly string[] => {
    const { kind, store, place } = (own[0] as Line).fact;
    if (store === 'redis' || kind === 'called') return [place];
    if (kind !== 'updated' && own.length !== others.length) return [`${place} ${kind}`];
    return own.slice(0, SAMPLED_ROWS).flatMap((line) => {
      const [nearest] = others.map((other) => differingPaths(line, other)).sort((a, b) => a.length - b.length);
      return (nearest?.map(fieldOf) ?? changedFields(line.fact)).map((field) => `${place}.${field}`);
    });
  };
  const ofSide = (own: typeof extras, others: typeof extras) => [...(own ?? [])].flatMap(([key, lines]) => ofRows(lines, others?.get(key)));
  return [...new Set([...ofSide(extras, missings), ...ofSide(missings, extras)])];
}

function conflictOfData(
  objection: Objection & { readonly difference: Difference },
  windows: readonly Window[],
  isCertain: boolean,
): Conflict {
  const { difference, trial } = objection;
  const damage = objection.kind === 'effects' ? damageIn(difference) : difference.actual.map(({ fact }) => fact.place);
  const { place = '' } = objection.kind === 'effects' ? leadingFact(difference) : {};
  const field = damage.find((name) => name.startsWith(`${place}.`))?.slice(place.length + 1);
  return { objection, windows, isCertain, damage: [...damage, ...deadlockOf(trial)], suffix: field?.replace(/\W+/g, '-') ?? 'rows' };
}

function conflictOfAnswers(objection: Objection & { readonly kind: 'answer' | 'error' }, windows: readonly Window[]): Conflict {
  const kind = objection.kind === 'error' ? objection.failure.kind : objection.kind;
  const collided = objection.trial.outcome.steps.find(({ collision }) => collision === kind);
  if (collided === undefined) {
    const { calls } = objection.trial.experiment;
    const affected = objection.kind === 'answer' ? calls.filter(({ id }) => id === objection.wrong.id) : calls;
    return { objection, windows, isCertain: false, damage: [`${kind} ${affected.map(({ operation }) => operation).sort()}`], suffix: kind };
  }
  if (kind === 'a deadlock') {
    const damage = deadlockOf(objection.trial);
    const suffix = ['deadlock', ...damage.slice(0, 1).map((name) => name.split(' ').at(-1))].join('-').replace(/\W+/g, '-');
    return { objection, windows: [windowAt(collided)], isCertain: true, damage, suffix };
  }
  const own = windows.filter(({ table }) => intersects([table], collided.writes));
  const isCertain = own.length > 0;
  return {
    objection,
    windows: isCertain ? own : windows,
    isCertain,
    damage: [`duplicate key ${collided.writes}`],
    suffix: 'duplicate-key',
  };
}

/** The conflict that gives the objection its name comes first. Damage without a window of its own joins the first conflict, unless `isKnown`. */
export function* conflictsOf(survey: Survey, objection: Objection, isKnown: (conflict: Conflict) => boolean): Work<readonly Conflict[]> {
  const { trial } = objection;
  const { experiment } = trial;
  const { effects } = survey.knowledge;
  const solos = experiment.schedule.kind === 'redelivery' ? [] : yield* solosOf(survey.knowledge, experiment);
  const windows = solos.length === 0 ? [] : openWindows(survey, trial, solos);
  if (objection.kind === 'answer' || objection.kind === 'error') return [conflictOfAnswers(objection, windows)];
  if (objection.kind === 'results' || solos.length < 2) return [conflictOfData(objection, windows, false)];

  const { difference } = objection;
  const lines = [...difference.extra, ...difference.missing];
  const againstSolos = solos.map((solo) => effects.differenceOf(trial, solo));
  const windowsOn = (place: string): readonly Window[] =>
    windows.filter(({ table }) => lines.some(({ fact }) => fact.place === place && intersects([table], [nameOfFact(fact)])));
  // What differs from the serial run is as one call leaves it alone.
  const isLost = (place: string): boolean => {
    const damageOf = (each: Difference): readonly string[] => damageIn(keeping(each, ({ fact }) => fact.place === place));
    const damage = damageOf(difference);
    return againstSolos.some((other) => !damageOf(other).some((name) => damage.includes(name)));
  };
  const isDuplicated = (place: string): boolean =>
    windowsOn(place).some(({ opening }) => opening.isEmpty) &&
    difference.extra.some(({ fact }) => fact.place === place && fact.kind === 'inserted');
  const leading = leadingFact(difference).place;
  const places = [...new Set([leading, ...lines.map(({ fact }) => fact.place)])];
  const damaged = places.filter((place) => windowsOn(place).length > 0 && (isLost(place) || isDuplicated(place)));
  // One SELECT with a join decides on the rows of several tables.
  const openingOf = (place: string): ServiceStep | undefined => windowsOn(place)[0]?.opening;
  const certain = damaged.filter((place) => damaged.find((other) => openingOf(other) === openingOf(place)) === place);
  const rest = places.filter((place) => !certain.includes(place));
  const partFor = (own: readonly string[], place?: string): Conflict =>
    conflictOfData(
      { ...objection, difference: keeping(difference, ({ fact }) => own.includes(fact.place)) },
      place === undefined ? windows : windowsOn(place),
      place !== undefined,
    );
  const isRestApart = rest.length > 0 && (certain.length === 0 || isKnown(partFor(rest)));
  const parts = certain.map((place, i) => partFor(i === 0 && !isRestApart ? [place, ...rest] : [place], place));
  return isRestApart ? [partFor(rest), ...parts] : parts;
}
