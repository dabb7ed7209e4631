/**
 * What a run with two releases does that neither does alone. A symptom is only a suspicion: the search confirms it with control runs
 * of the same plan on each release alone.
 */
import { plainValue } from '../../../../experiments/index.ts';
import { oneLine, withoutValues } from '../../../../wire/index.ts';
import type { RunOfProgram } from '../../run-of-program.ts';
import {
  countEffects,
  type Expectations,
  effectsInLog,
  errorCodeOf,
  failedStatementOf,
  failureKeyOf,
  type LoggedEffect,
  messagesDuring,
} from './behaviour.ts';
import { type Cause, causeInData, causeOfError, causeOfWait, describeProcess, hasFound, lacksSchema, subjectOf } from './causes.ts';
import type { LoggedOperation, Message, Process, RolloutLog } from './log.ts';
import { defectsOf } from './shapes.ts';

export interface Symptom {
  /** The same in each run that shows the same. */
  readonly key: string;
  readonly atUs: number;
  /** It has an error of a database, so it is no mere consequence of an earlier symptom. */
  readonly hasOwnCause: boolean;
  /** Looks for the cause, which only a reported symptom needs. */
  describe(): Description;
}

export interface Description {
  /** The name of its finding, without the kind. */
  readonly name: string;
  /** The summary, and the details. */
  readonly lines: readonly string[];
  readonly messages: readonly Message[];
}

export interface Evidence {
  readonly log: RolloutLog;
  readonly run: RunOfProgram;
  readonly expected: Expectations;
  /** The number of the script, for keys. */
  readonly script: number | undefined;
  /** The keys of the symptoms that a release alone has shown. */
  readonly excused: readonly string[];
}

const LONGEST_VALUE = 200;
/** What a process has read this long before an effect may have caused it. */
const RECENT_US = 1_000_000;
/** PostgreSQL, MySQL and Redis: a required column has no value, or a column or key has another type. */
const WRONG_FORM = /^(23502|42804|1048|1136|1364|WRONGTYPE)$/;
const ALONE = 'with each release alone';

const quote = (value: unknown): string => oneLine(JSON.stringify(plainValue(value)), LONGEST_VALUE);
const nameOfRefusal = (failed: Message): string => `${withoutValues(subjectOf(failed))}:${errorCodeOf(failed)}`;
const nameOfPlace = (place: string): string => (place.split(' ').at(-1) as string).replace(/[:/.]?#.*|\/.*/, '') || 'effect';

function describe(name: string, summary: string, cause: Cause | undefined, more: readonly string[] = []): Description {
  return { name, lines: [summary, ...(cause?.lines ?? []), ...more], messages: cause?.messages ?? [] };
}

/** The first error that a process printed in this time. */
function printedError({ errorLines }: RolloutLog, fromUs: number, toUs: number): readonly string[] {
  const line = errorLines.find(({ atUs }) => atUs >= fromUs && atUs <= toUs);
  return line === undefined ? [] : [`${describeProcess(line.process)} printed: ${oneLine(line.text, LONGEST_VALUE)}`];
}

function describeFailure({ log }: Evidence, { result, instance }: LoggedOperation, during: readonly Message[]): Description {
  const summary = `the operation ${result.name} works ${ALONE}, but fails on ${describeProcess(instance)} with ${oneLine(result.error ?? '', LONGEST_VALUE)}`;
  const answer = (result.value ?? '') === '' ? [] : [`Its answer: ${quote(result.value)}`];
  const more = [...answer, ...printedError(log, result.startMs * 1000, result.endMs * 1000)];
  const wait = causeOfWait(log, during);
  if (wait !== undefined) return describe(`lock:${wait.lockedTable}`, summary, wait, more);
  const failed = failedStatementOf(during);
  if (failed === undefined) return describe(result.name, summary, causeInData(log, during), more);
  return describe(nameOfRefusal(failed), summary, causeOfError(log, failed), more);
}

function symptomsOfOperation(evidence: Evidence, operation: LoggedOperation): readonly Symptom[] {
  const { log, run, expected, script, excused } = evidence;
  const { result, instance } = operation;
  const shape = Object.hasOwn(expected.answers, result.name) ? expected.answers[result.name] : undefined;
  if (shape === undefined) return [];
  const during = (): readonly Message[] => messagesDuring(log, operation, run.serverCount);
  const atUs = result.endMs * 1000;
  if (result.ok)
    return defectsOf(plainValue(result.value), shape).map((defect) => {
      const summary = `the answer to ${result.name} from ${describeProcess(instance)} ${defect}, which never happens ${ALONE}`;
      const more = [`Its answer: ${quote(result.value)}`];
      const key = `${result.name} ${defect}`;
      return { key, atUs, hasOwnCause: false, describe: () => describe(result.name, summary, causeInData(log, during()), more) };
    });
  const failed = failedStatementOf(during());
  const key = failureKeyOf(operation, failed);
  const isUsual = expected.failures.includes(key) || excused.includes(key);
  if (isUsual && expected.script?.succeeded.includes(result.id) !== true) return [];
  return [
    {
      key: isUsual ? `${key} as number ${result.id} of script ${script}` : key,
      atUs,
      hasOwnCause: failed !== undefined && !isUsual,
      describe: () => describeFailure(evidence, operation, during()),
    },
  ];
}

/** The latest first. */
const recentMessages = ({ messages }: RolloutLog, process: Process, atUs: number): readonly Message[] =>
  messages.filter((one) => one.process === process && (one.answeredUs ?? 0) <= atUs && (one.answeredUs ?? 0) > atUs - RECENT_US).reverse();

function causeBefore(log: RolloutLog, process: Process, atUs: number): Cause | undefined {
  const recent = recentMessages(log, process, atUs);
  const failed = failedStatementOf(recent);
  return failed === undefined ? causeInData(log, recent) : causeOfError(log, failed);
}

function symptomsOfEffect({ log, expected }: Evidence, { name, place, payload, message }: LoggedEffect): readonly Symptom[] {
  const shape = Object.hasOwn(expected.payloads, name) ? expected.payloads[name] : undefined;
  return (shape === undefined ? [] : defectsOf(payload, shape)).map((defect) => ({
    key: `${name} ${defect}`,
    atUs: message.sentUs,
    hasOwnCause: false,
    describe() {
      const summary = `one of the ${name} from ${describeProcess(message.process)} ${defect}, which never happens ${ALONE}`;
      const description = describe(nameOfPlace(place), summary, causeBefore(log, message.process, message.sentUs), [
        `It sent: ${quote(payload)}`,
      ]);
      return { ...description, messages: [...description.messages, message] };
    },
  }));
}

interface EffectCount {
  readonly name: string;
  readonly place: string;
  readonly count: number;
  /** With each release alone. */
  readonly wanted: number;
}

/** Empty unless the run has a script, all of whose operations have ended as they do with each release alone. */
function countsOfScript({ log, run, expected: { script } }: Evidence): readonly EffectCount[] {
  const succeeded = new Set(log.operations.flatMap(({ result }) => (result.ok ? [result.id] : [])));
  const isAlike = script?.operations === log.operations.length && succeeded.size === script.succeeded.length;
  if (!isAlike || !script.succeeded.every((id) => succeeded.has(id))) return [];
  const counts = countEffects(effectsInLog(log, run));
  return Object.entries(script.effects).map(([name, wanted]) => ({
    name,
    place: script.places?.[name] as string,
    wanted,
    count: counts[name] ?? 0,
  }));
}

export const missingEffects = (evidence: Evidence): readonly EffectCount[] =>
  countsOfScript(evidence).filter(({ count, wanted }) => count < wanted);

/** More writes may convert old rows. But one more charge or mail is seen by somebody. */
function symptomsOfExcess(evidence: Evidence): readonly Symptom[] {
  const calls = effectsInLog(evidence.log, evidence.run).filter(({ kind }) => kind === 'called');
  const excess = countsOfScript(evidence).filter(({ name, count, wanted }) => count > wanted && calls.some((call) => call.name === name));
  return excess.map(({ name, place, count, wanted }) => ({
    key: `repeated ${name}`,
    atUs: Number.POSITIVE_INFINITY,
    hasOwnCause: false,
    describe() {
      const own = calls.filter((effect) => effect.name === name);
      const isRepeatedBy = (first: LoggedEffect, { message, payload }: LoggedEffect): boolean =>
        first.message.sentUs < message.sentUs &&
        first.message.process.release !== message.process.release &&
        quote(first.payload) === quote(payload);
      const [pair = []] = own.flatMap((second) =>
        own.filter((first) => isRepeatedBy(first, second)).map((first) => [first.message, second.message]),
      );
      const lines = pair.map(({ process, exchange }) => `${describeProcess(process)} sent: ${oneLine(exchange.text, LONGEST_VALUE)}`);
      const summary = `work is repeated: the same operations lead to ${wanted} ${name} ${ALONE}, but to ${count} in the rollout`;
      return describe(`repeated:${nameOfPlace(place)}`, summary, { lines, messages: pair });
    },
  }));
}

/** Work that is never done was mostly left by a request, and taken by a worker of the other release. */
function causeOfMissingWork(
  { log, run, expected }: Evidence,
  name: string,
): { readonly cause: Cause | undefined; readonly more: readonly string[] } {
  const firstUs = (log.operations[0]?.result.startMs ?? 0) * 1000;
  const isUsual = (message: Message): boolean => expected.failures.some((key) => key.endsWith(` ${errorCodeOf(message)}`));
  const later = log.messages.filter((one) => one.sentUs >= firstUs && one.process.migration === undefined && !isUsual(one));
  const failed = failedStatementOf(later);
  const printed = log.errorLines.find(({ atUs }) => atUs >= firstUs);
  const more = printed === undefined ? [] : printedError(log, printed.atUs, printed.atUs);
  if (failed !== undefined) return { cause: causeOfError(log, failed), more };
  const done = effectsInLog(log, run).flatMap((effect) => (effect.name === name ? [effect.message] : []));
  const leadsToEffect = ({ process, answeredUs }: Message): boolean =>
    done.some((one) => one.process === process && one.sentUs >= (answeredUs ?? 0) && one.sentUs < (answeredUs ?? 0) + RECENT_US);
  const inBackground = later.filter((one) => one.client === undefined && hasFound(one) && !leadsToEffect(one));
  return { cause: (printed && causeBefore(log, printed.process, printed.atUs)) ?? causeInData(log, inBackground), more };
}

function symptomsOfLoss(evidence: Evidence): readonly Symptom[] {
  return missingEffects(evidence).map(({ name, place, count, wanted }) => ({
    key: `missing ${name}`,
    atUs: Number.POSITIVE_INFINITY,
    hasOwnCause: false,
    describe() {
      const { cause, more } = causeOfMissingWork(evidence, name);
      const summary = `work is lost: the same operations lead to ${wanted} ${name} ${ALONE}, but only to ${count} in the rollout`;
      return describe(`lost:${nameOfPlace(place)}`, summary, cause, more);
    },
  }));
}

/**
 * A handler may catch the error and answer all the same, and a worker has nobody to answer. The new release may ask for a column when it
 * starts, in order to add it, so only its requests count.
 */
function symptomsOfStatement({ log }: Evidence, message: Message): readonly Symptom[] {
  const { process, client, isDatabase } = message;
  const code = errorCodeOf(message);
  const isJudged = isDatabase && process.migration === undefined && (process.release === 'old' || client !== undefined);
  if (!isJudged || !(lacksSchema(message) || WRONG_FORM.test(code ?? ''))) return [];
  const name = nameOfRefusal(message);
  const summary = `the database refuses a statement of ${describeProcess(process)}, which never happens ${ALONE}`;
  // An operation that fails by it says more, and so comes first.
  return [
    {
      key: `refused ${name}`,
      atUs: Number.MAX_VALUE,
      hasOwnCause: true,
      describe: () => describe(name, summary, causeOfError(log, message)),
    },
  ];
}

/** An uncaught error is a finding of its own. */
function symptomsOfExit({ log, run }: Evidence, process: Process): readonly Symptom[] {
  const { life, service } = process;
  const exitUs = run.production?.supervisor.ownExitUs(life);
  if (exitUs === undefined || life.uncaught !== null) return [];
  const summary = `${describeProcess(process)} ends by itself, which never happens ${ALONE}: ${life.ended}`;
  const more = life.lastPrinted === '' ? [] : [`It printed: ${oneLine(life.lastPrinted, LONGEST_VALUE)}`];
  const name = service === 'default' ? 'exit' : `exit:${service}`;
  return [
    { key: name, atUs: exitUs, hasOwnCause: false, describe: () => describe(name, summary, causeBefore(log, process, exitUs), more) },
  ];
}

function symptomsOfMigration({ log }: Evidence): readonly Symptom[] {
  if (log.failedMigration === null) return [];
  const { label, reason, nextStep, atUs } = log.failedMigration;
  const own = log.messages.filter(({ process }) => process.migration === label);
  const failed = own.findLast((one) => errorCodeOf(one) !== undefined) ?? own.findLast(({ answeredUs }) => answeredUs === null);
  const lines = [
    `the migration ${label} fails on the data and under the load of the old release: ${oneLine(failed?.exchange.result ?? reason[0] ?? '', LONGEST_VALUE)}`,
    ...(failed === undefined ? log.failedMigration.log.slice(-3) : [`It sent: ${oneLine(failed.exchange.text, LONGEST_VALUE)}`]),
    ...(nextStep === undefined ? [] : [nextStep]),
  ];
  return [{ key: 'migration', atUs, hasOwnCause: true, describe: () => ({ name: 'migration', lines, messages: failed ? [failed] : [] }) }];
}

/** In the order in which they happened. */
export function symptomsOf(evidence: Evidence): readonly Symptom[] {
  const { log, run } = evidence;
  return [
    ...log.operations.flatMap((operation) => symptomsOfOperation(evidence, operation)),
    ...effectsInLog(log, run).flatMap((effect) => symptomsOfEffect(evidence, effect)),
    ...log.processes.flatMap((process) => symptomsOfExit(evidence, process)),
    ...log.messages.flatMap((message) => symptomsOfStatement(evidence, message)),
    ...symptomsOfMigration(evidence),
    ...symptomsOfLoss(evidence),
    ...symptomsOfExcess(evidence),
  ].sort((a, b) => (a.atUs === b.atUs ? 0 : a.atUs - b.atUs));
}
