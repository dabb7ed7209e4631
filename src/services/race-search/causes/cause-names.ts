/**
 * The names of a cause, from the broadest to the narrowest. They are derived from a single run, so `only` and `accept` need no saved state.
 *
 *     race:pay+pay:cards                          the operations and the damaged table
 *     race:pay+pay:cards:points                   the damaged column, or the error
 *     race:pay+pay:cards:points:read-by-id        the stale read: its table (unless that is the damaged table), and its filter columns
 *     race:pay+pay:cards:points:read-by-id:3fa9   a hash of that statement and of its source line's text
 *
 * A finding gets the first name that no other read of its operations could share. Fixing another read does not change what it names.
 */

import { hash } from 'node:crypto';
import { groupBy } from '../../../base/core/index.ts';
import { columnKey, intersects, nameOfFact, overlapInTable, sharedColumns, type Use, usesOf } from '../../dependencies/index.ts';
import { faultOf, interruptedJobOf } from '../../faults/index.ts';
import { hasKeys } from '../../stores/index.ts';
import { leadingFact } from '../effects/difference.ts';
import { cacheRaceOf } from '../judge/cache-races.ts';
import { deadlockIn } from '../judge/deadlocks.ts';
import { nameOf, nameOfFailure, placeInName, placeOf, withoutFocus } from '../judge/finding.ts';
import { lockFailureIn } from '../judge/locked-database.ts';
import type { Survey } from '../survey/survey.ts';
import { statementOf } from '../terms/statements.ts';
import { areOnSameLine } from './code-sites.ts';
import type { Conflict } from './conflicts.ts';
import { differingFacts } from './damage.ts';
import { pathsOf } from './suspects.ts';

const MOST_FILTER_COLUMNS = 3;
const HASH_LENGTH = 4;
/** A loop is represented by its first rounds. */
const MOST_ROUNDS = 16;
const ROWS = 'rows';

/** The damaged columns, or the error. The first element appears in the finding names of earlier releases, so it must not change. */
function harmsOf({ objection, damage }: Conflict): readonly [string, ...string[]] {
  if (objection.kind === 'answer') return [objection.kind];
  if (objection.kind === 'error') {
    const kind = nameOfFailure(objection.failure);
    return [(kind === 'a deadlock' ? `deadlock ${damage[0]?.split(' ').at(-1)}` : kind.replace(/^a /, '')).replace(/\W+/g, '-')];
  }
  const cacheRace = cacheRaceOf(objection);
  if (cacheRace !== undefined) return [cacheRace.name];
  const prefix = `${placeOf(objection)}.`;
  const columns = damage.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length).replace(/\W+/g, '-'));
  return [columns[0] ?? ROWS, ...columns.slice(1)];
}

const wordOf = (name: string): string => name.replace(/[^\p{L}\d]+/gu, '_');
const tableOf = (name: string): string => wordOf(placeInName(name.replace(/^\S+ /, '').split('.').at(-1) as string)).toLowerCase();
const isOnDamagedTable = ({ objection }: Conflict, { data }: Use): boolean => tableOf(data) === tableOf(placeOf(objection));

/** Such as `read-cards-by-owner`. Adding a lock, ORDER BY or more selected columns does not change the result. */
function describeUse(conflict: Conflict, use: Use): string {
  const filter = Object.keys(use.access.where).map(columnKey).sort().slice(0, MOST_FILTER_COLUMNS).map(wordOf);
  return [
    ['read', 'lock'].includes(use.access.action) ? 'read' : 'write',
    ...(isOnDamagedTable(conflict, use) || use.isAssumed ? [] : [tableOf(use.data)]),
    ...(filter.length === 0 ? [] : ['by', ...filter]),
  ].join('-');
}

function describeCause(conflict: Conflict, namesJob = true): string {
  const { cycle, objection } = conflict;
  if (cycle !== undefined) return describeUse(conflict, cycle.opening.from);
  if (deadlockIn(objection.trial.outcome) !== undefined) return 'deadlock';
  const job = namesJob ? interruptedJobOf(objection.trial.experiment) : undefined;
  if (job !== undefined) return `job-${wordOf(job)}`;
  return lockFailureIn(objection.trial) === undefined ? 'other' : 'locked-database';
}

/** From the broadest to the narrowest. */
export function namesOf(conflict: Conflict, namesJob = true): readonly [string, string, string, string] {
  const { objection, cycle, site, damage } = conflict;
  const ofHarm = `${nameOf(objection)}:${harmsOf(conflict)[0]}`;
  const ofRead = `${ofHarm}:${describeCause(conflict, namesJob)}`;
  const identity = cycle === undefined ? damage.join() : `${statementOf(cycle.opening.from.step)} ${site?.line?.code?.replace(/\s/g, '')}`;
  return [nameOf(objection), ofHarm, ofRead, `${ofRead}:${hash('sha1', identity).slice(0, HASH_LENGTH)}`];
}

/** The names that release 46d25837 used, before cycles were analyzed. Empty if they equal the current names. */
export function releasedNamesOf(conflict: Conflict): readonly string[] {
  const objection = withoutFocus(conflict.objection);
  // Release b0ce01f2 did not tell the fields of a Redis hash apart.
  const isOfKey = objection.kind === 'effects' && hasKeys(leadingFact(objection.difference).store);
  const ofKey = isOfKey ? [`${nameOf(conflict.objection)}:${ROWS}`] : [];
  // Release b0ce01f2 had no job names in the names of findings.
  const withoutJob = namesOf(conflict, false).filter((name) => !namesOf(conflict).includes(name));
  return [
    ...ofKey,
    ...withoutJob,
    ...(nameOf(objection) === nameOf(conflict.objection) ? [] : namesOf({ ...conflict, objection }).slice(0, 2)),
  ];
}

/** The other reads of the run that a call can make stale, and that come before a write of the damaged data. */
function otherReadsOf(survey: Survey, { objection, cycle }: Conflict): readonly Use[] {
  const { experiment, outcome } = objection.trial;
  if (experiment.calls.length < 2 || faultOf(experiment) !== undefined) return [];
  const calls = new Map([...pathsOf(survey, objection.trial)].flatMap(([call = '', path]) => path.map((step) => [step, call] as const)));
  const uses = usesOf(outcome, calls).filter(({ step }) => step.occurrence < MOST_ROUNDS);
  const writes = uses.filter(({ access, isAssumed }) => access.writes && !isAssumed);
  const writesByData = groupBy(writes, ({ data }) => data);
  const isOneOperation = new Set(experiment.calls.map(({ operation }) => operation)).size === 1;
  const mayGoStale = ({ call, data, access }: Use): boolean =>
    (writesByData.get(data) ?? []).some(
      (write) =>
        (isOneOperation || write.call !== call) &&
        overlapInTable(access, write.access) !== null &&
        sharedColumns(write.access, access)?.length !== 0,
    );
  const damaged = Object.values(differingFacts(objection)).flatMap((facts) => facts.filter(({ place }) => place === placeOf(objection)));
  const precedesDamage = ({ call, index }: Use): boolean =>
    uses.some(
      (use) => use.call === call && use.index > index && (damaged.length === 0 || intersects(use.step.writes, damaged.map(nameOfFact))),
    );
  // The rival's read is part of this cause. In the same operation, a read on another line can also go stale by itself.
  const own = cycle === undefined ? [] : [cycle.opening.from, cycle.closing.to, ...(isOneOperation ? [] : [cycle.closing.from])];
  const isOwn = ({ step }: Use): boolean =>
    own.some(
      (use) =>
        statementOf(use.step) === statementOf(step) && (areOnSameLine(use.step, step) !== false || use.step.line?.code === step.line?.code),
    );
  return uses.filter((use) => use.access.action === 'read' && !use.isAssumed && !isOwn(use) && mayGoStale(use) && precedesDamage(use));
}

/** The names that no other read could share. The broadest comes first. */
export function unambiguousNamesOf(survey: Survey, conflict: Conflict): readonly string[] {
  if (cacheRaceOf(conflict.objection) !== undefined) return namesOf(conflict).slice(1);
  const [harm] = harmsOf(conflict);
  const isOfColumn = conflict.objection.kind === 'effects' && harm !== ROWS;
  const isOfLock = conflict.objection.kind === 'error' && ['deadlock', 'locked-database'].includes(describeCause(conflict));
  const readsOtherColumns = (use: Use): boolean =>
    isOnDamagedTable(conflict, use) && use.access.readColumns?.some((column) => harm.toLowerCase().startsWith(columnKey(column))) === false;
  const withSamePlace = otherReadsOf(survey, conflict);
  const withSameHarm = withSamePlace.filter((use) => !isOfLock && !(isOfColumn && readsOtherColumns(use)));
  const withSameFilter = withSameHarm.filter((use) => describeUse(conflict, use) === describeCause(conflict));
  return namesOf(conflict).slice([withSamePlace, withSameHarm, withSameFilter].filter(({ length }) => length > 0).length);
}

/**
 * Non-empty if the conflict may be finding `name` after a code change: it does the same harm, and its stale read is in the same table.
 * It may also be that finding if the read in the name is stale in its run too.
 * Returns the conflict's name with that harm.
 */
export function resemblingNamesOf(conflict: Conflict, name: string): readonly string[] {
  const broadName = nameOf(conflict.objection);
  if (!name.startsWith(`${broadName}:`)) return [];
  // Release b0ce01f2 numbered the causes that had the same harm.
  const [askedHarm, read] = name.slice(broadName.length + 1).split(/(?:-\d+)?(?::|$)/);
  // A fix may change the filter, turn the read into a write, or hide it in a routine.
  const tableIn = (cause: string): string => cause.replace(/-by-.*/, '').replace(/^\w+/, '');
  const own = describeCause(conflict);
  const isSuspected = conflict.suspects?.some(({ opening }) => describeUse(conflict, opening.from) === read);
  if (read && tableIn(own) !== tableIn(read) && own !== 'other' && !isSuspected) return [];
  // With another form of the write, a wrong column may become a second success with the same rows.
  const harms = harmsOf(conflict).filter(
    (harm, i) => harm.replace(/-\d+$/, '') === askedHarm || (i === 0 && [harm, askedHarm].includes(ROWS)),
  );
  return harms.map((harm) => `${broadName}:${harm}`);
}
