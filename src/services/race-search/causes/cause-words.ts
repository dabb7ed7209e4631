/** Explains a diagnosis in one sentence, and lists the statements that it blames. */

import { columnKey, connectionOf, intersects, nameOfFact } from '../../dependencies/index.ts';
import { faultOf } from '../../faults/index.ts';
import { describeJob } from '../../queues/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { excerptOfStep, hasKeys, remediesOf } from '../../stores/index.ts';
import type { Line } from '../effects/difference.ts';
import { leavesOf } from '../effects/values.ts';
import type { BlamedSteps, Cause } from '../judge/remedy.ts';
import { discrepanciesOf } from '../report/harm/discrepancies.ts';
import { tellingPathsOf } from '../report/harm/field-words.ts';
import { subjectOf } from '../terms/statements.ts';
import { differingFacts } from './damage.ts';
import { type Diagnosis, damagingStepOf, type RaceKind } from './diagnosis.ts';

const MOST_COLUMNS = 2;

/** The sentences for the causes in which a later request or start misses a change. `earlier` names the data of the first step. */
function explainMissedChange({ party: { operation }, other, first, rival, objection }: Diagnosis, earlier: string) {
  const [changed, { outcome }] = [rival && subjectOf(rival), objection.trial];
  return {
    'stale instance':
      first === undefined
        ? `Only the instance that serves ${other.operation} has its change, in memory or in its own folder, so ${operation} on another instance misses that change.`
        : `An instance has read ${earlier} and keeps the result in memory. It never learns that ${other.operation} has changed ${changed} on another instance, and ${operation} uses the old value.`,
    'file on one disk': `${other.operation} writes ${outcome.localFiles?.[0] ?? 'a file'} to the disk of its own instance, so ${operation} on another instance does not find it.`,
    'state in memory': `${operation} depends on the memory of its process. Either a change is stored nowhere else, or a copy in memory is not refreshed after a change.`,
    'cache not cleared': `A request has cached what it read from ${earlier}. ${other.operation} changes that data but leaves the entry, so ${operation} uses the old value.`,
    'replica behind': `${other.operation} writes ${earlier} to the primary, and ${operation} reads from a replica that does not have the write yet.`,
    'concurrent start': `Each instance checks ${first ? earlier : 'the schema'} before the other has written, so both migrate or seed.`,
    'events out of order': `The handler applies events in the order of their arrival, although ${operation} is older than ${other.operation}.`,
  };
}

function explain(diagnosis: Diagnosis): string {
  const { kind, party, other, first, harmful, subjects, objection } = diagnosis;
  const { operation } = party;
  const { experiment, outcome } = objection.trial;
  const faultHitRequest = faultOf(experiment) !== undefined && outcome.hit?.step.isBackground === false;
  const job =
    harmful?.job === undefined || faultHitRequest
      ? undefined
      : describeJob(harmful.job.name).replace(/^./, (letter) => letter.toUpperCase());
  const rival = other.operation === operation ? `another ${operation}` : other.operation;
  // Nothing shows which of the tables that it changes a routine has read.
  const ofRoutine = first === harmful && first?.sql !== undefined && first.accesses.length === 0 ? differingFacts(objection).extra : [];
  const tables = [...new Set(ofRoutine.map(({ place }) => place))].join(' or ');
  const [earlier, later] = [first, harmful].map((step) =>
    step === undefined ? 'its data' : tables || (subjects?.get(step) ?? subjectOf(step)),
  );
  const { store } = remediesOf(harmful?.peer).words;
  const sentences: { readonly [each in RaceKind]: string } = {
    'lost update': `${operation} reads ${earlier}, and writes back a value that is stale because ${rival} has written in between.`,
    'check-then-act': `${operation} checks ${earlier}, and acts on the result although ${rival} has changed ${earlier} since.`,
    'write skew': `${operation} and ${rival} each check data that the other then changes (${earlier === later ? earlier : `${earlier}, ${later}`}), so both checks pass.`,
    'check-then-insert': `${operation} checks ${earlier}, and inserts although ${rival} has written there since.`,
    'duplicate number': `${operation} and ${rival} read the same rows of ${earlier}, and both take the same next number.`,
    'read in earlier request': `A request before ${operation} reads ${earlier}, and ${operation} relies on the result although ${rival} has written there since.`,
    'stale total': `${operation} reads ${earlier} to decide what it writes to ${later}, while ${rival} changes ${earlier}.`,
    'read skew': `${operation} reads ${earlier} before the writes of ${rival}, and ${later} after them.`,
    'stale cache': `${operation} reads ${earlier}, and stores the result in ${later} after ${rival} has changed ${earlier}.`,
    'cache cleared before commit': `${operation} clears ${earlier} before its write is visible, so ${rival} still reads the old value and caches it again.`,
    'separate writes':
      first?.isInTransaction &&
      harmful?.isInTransaction &&
      harmful.accesses.some(({ action }) => action === 'insert') &&
      first.accesses.some(({ action }) => action === 'delete' || action === 'update') &&
      earlier === later
        ? `${operation} changes the existing rows of ${earlier}, but misses the rows that ${rival} inserts. A transaction alone does not prevent that.`
        : `${operation} is only half done when ${rival} runs.`,
    'writes out of order': `${operation} comes before ${rival} at ${earlier}, but after it at ${later}.`,
    deadlock: `${operation} and ${rival} each hold a lock for which the other waits.`,
    'locked database': first
      ? `${operation} is still reading ${earlier} when it begins to write, so ${store} cannot let it wait for ${rival}, whatever the timeout.`
      : `${operation} does not wait until ${rival} has released the lock of the whole database.`,
    'futile wait': `${operation} keeps polling ${later} until it gives up, although ${rival} has long ended.`,
    'expired lock': `${operation} is slow, its lock ends, and it still writes after ${rival} has taken over.`,
    'shared memory': `${operation} and ${rival} fail only on one instance, so they share a variable, a cache or a connection of its process.`,
    'shared connection': `${operation} and ${rival} use one connection to ${store}, so one BEGIN comes within the other's transaction.`,
    'not found': `No cycle among the statements of ${operation} and ${rival} explains the damage. They may meet in a variable, a file, a trigger or a cache.`,
    'job claimed twice': `Two workers read the same job from ${earlier} before either has claimed it.`,
    'job before commit': `${job ?? operation} hands ${first?.queues ? describeJob(first.queues.name) : 'its job'} to a worker before it has ${harmful?.kind === 'commit' ? 'committed' : 'written'} ${later}.`,
    'job never queued': `${operation} stores ${earlier} first and queues ${later} afterwards, and nothing queues the job if the request ends in between.`,
    'stuck job': `${job} marks ${earlier} as in progress, and nothing completes or resets that row after an interruption.`,
    'late job': `${job ?? 'The job'} runs after ${rival}, but acts on the state from before that request.`,
    'stale replica': `${operation} writes ${earlier}, and then reads from a replica that does not have the write yet.`,
    'repeated effect': `${job ?? operation} cannot tell that an interrupted attempt has reached ${later}, and does it again.`,
    'unfinished work': `${job ?? operation} is interrupted after its step on ${earlier}, and nothing completes the rest of its work.`,
    'expired lease': `The job of ${operation} outlasts its lease, and keeps running after another worker has taken over.`,
    'retry after timeout': `${job ?? operation} treats a timeout at ${earlier} as a failure and retries, but the first attempt took effect.`,
    'retry after failure': `${job ?? operation} starts over after a failure of ${earlier}, and repeats what had already reached ${later}.`,
    'retried transaction': `${job ?? operation} retries a failed transaction, but the rollback has not undone what had reached ${later}.`,
    'job on each instance': `Each instance of ${operation} has its own timer for the job, and nothing limits the job to a single instance.`,
    'overlapping runs': `The job of ${operation} starts again before its previous run ends, because its lock has expired or is missing.`,
    'repeated delivery': `${operation} does not recognise a request that is delivered again.`,
    ...explainMissedChange(diagnosis, earlier as string),
  };
  const watch = party.path.find(({ peer, kind, writes }) => hasKeys(peer) && kind === 'lock' && writes.length === 0);
  if (watch && other !== party && other.path.some((step) => connectionOf(step) === connectionOf(watch) && step.verb === watch.verb))
    return `${sentences[kind]} ${watch.verb} does not protect it, because the calls share one connection.`;
  if (first === undefined || first !== harmful || !objection.trial.outcome.hit?.step.awaitsCommit) return sentences[kind];
  return `${sentences[kind]} Both happen in one statement, whose subqueries, functions and triggers do not see uncommitted writes.`;
}

export function blamedStepsOf(diagnosis: Diagnosis): BlamedSteps {
  const harmful = damagingStepOf(diagnosis) ?? diagnosis.harmful;
  return { first: diagnosis.first === harmful ? undefined : diagnosis.first, rival: diagnosis.rival, harmful };
}

/** Returns the columns that differ from the serial run, or else the changed columns. An INSERT adds the check's filter columns. */
function conflictingColumnsOf({ objection, first }: Diagnosis, step: ServiceStep): readonly string[] {
  const difference = objection.kind === 'effects' || objection.kind === 'results' ? objection.difference : undefined;
  const isOfStep = ({ fact }: Line): boolean => intersects(step.writes, [nameOfFact(fact)]);
  const columnsOf = ({ fact }: Line, paths: readonly string[]): readonly string[] =>
    paths.slice(0, MOST_COLUMNS).map((path) => columnKey(path.slice(fact.scope.length + 1)));
  const changedIn = (line: Line): readonly string[] => {
    const before = leavesOf(line.fact.before, line.fact.scope);
    return tellingPathsOf(line).filter((path) => String(before.get(path)) !== line.leaves.get(path));
  };
  const differing = (difference ? discrepanciesOf(difference) : []).flatMap(({ line, fields }) =>
    isOfStep(line) ? columnsOf(line, fields.length > 0 ? fields.map(({ path }) => path) : changedIn(line)) : [],
  );
  const changed = (difference?.actual ?? []).filter(isOfStep).flatMap((line) => columnsOf(line, changedIn(line)));
  const isInsert = step.accesses.some(({ action }) => action === 'insert');
  const checked = isInsert ? (first?.accesses ?? []).flatMap(({ where }) => Object.keys(where).map(columnKey)) : [];
  return [...checked, ...(differing.length > 0 || checked.length > 0 ? differing : changed)];
}

export function causeOf(diagnosis: Diagnosis): Cause {
  const steps = blamedStepsOf(diagnosis);
  const statements = (['first', 'rival', 'harmful'] as const).flatMap((role) => {
    const earlier =
      role === 'first' && diagnosis.kind === 'read in earlier request'
        ? diagnosis.objection.trial.experiment.calls[0]?.variation?.flow?.[0]
        : undefined;
    const step = steps[role];
    const operation = (diagnosis.calls && step?.operation) ?? earlier ?? (role === 'rival' ? diagnosis.other : diagnosis.party).operation;
    if (step === undefined) return [];
    const excerpt = excerptOfStep(step, () => conflictingColumnsOf(diagnosis, step));
    return {
      operation,
      role,
      text: step.text,
      ...(excerpt && { excerpt }),
      ...(step.isBackground && { isBackground: true as const }),
      ...(step.job && { job: step.job.name }),
      table: diagnosis.subjects?.get(step) ?? subjectOf(step),
      source: step.line ?? null,
    };
  });
  return { kind: diagnosis.kind, explanation: explain(diagnosis), statements };
}
