/** The user's operations and `check` within one run. They are code of simulated client processes, which reach every node. */

import { type InvariantViolation, LightconeError, type NodeId, Random, type Reply } from '../../../../base/core/index.ts';
import { type Goal, Invariants, type PlannedOperation } from '../../../../simulator/index.ts';
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import { type CheckContext, type CheckedOperations, needsPreparation, type OperationResult } from '../../../definition/index.ts';
import { LOGIN_ADVICE } from '../../../experiments/index.ts';
import { statusOfCode } from '../../../wire/index.ts';
import { createQueries } from '../../databases/queries.ts';
import { LONGEST_BACKOFF_MS } from '../../runtime/modules/grpc-channels.ts';
import { type Life, perLife, sleep } from '../../runtime/process/life.ts';
import { deadlockGoal } from '../deadlocks/deadlock-goals.ts';
import { type Requests, withRequests } from '../operation.ts';
import { Preparation, prepareFailed } from '../preparation/run-prepare.ts';
import type { Production } from '../production.ts';
import { SeedRedeliveries } from '../redelivery/seed-redeliveries.ts';
import { beginBalancedOperation } from '../rollout/clients.ts';
import { judgeRollout } from '../rollout/oracle/judge.ts';
import type { RunOfProgram } from '../run-of-program.ts';
import { RECOVERY_MS, staysDown } from '../supervisor.ts';
import { createViolation } from '../violations.ts';
import { attemptOperation, type Ending } from './attempt.ts';
import { edgeFailure } from './edge-failure.ts';
import { CHECK_LIMIT_MS, type CheckOutcome, FinalCheck } from './final-check.ts';
import { isServerFailure, type ProbeCall, probe } from './probe.ts';
import { repeatFaults } from './repeat-faults.ts';
import { isAssertion, isRequestError, locateError, statusesInError } from './user-errors.ts';

const POLL_MS = 20;
/** `check` runs again while it meets the aftereffects of faults, but not for ever. */
const CHECK_ATTEMPTS = 4;
/** After the heal, pools need a moment to find and replace their broken connections. */
const RECONNECT_MS = 5000;
/** Services may still load data or fill tables for a moment after they listen. */
const WARM_UP_MS = 1000;

export const acknowledgedGoal = (name: string): Goal => ({ name: `${name} acknowledged`, about: `the operation ${name} was acknowledged` });
/** Of a database or a host. */
export const usedGoal = (name: string): Goal => ({ name: `${name} used`, about: `a service used ${name}` });

interface Unchecked {
  readonly reason: string;
  /** The service may be broken, so other seeds do not make up for this one. */
  readonly mayHideViolation?: boolean | undefined;
}

const suspicious = (reason: string): Unchecked => ({ reason, mayHideViolation: true });

export class Clients extends Invariants {
  readonly preparation: Preparation;
  readonly redeliveries: SeedRedeliveries;
  readonly #program: CheckedOperations;
  readonly #run: RunOfProgram;
  readonly #reach: (name: string) => void;
  readonly #queriesOf = perLife(() => createQueries(this.#program));
  /** Null while the operation runs. */
  readonly #history: (OperationResult | null)[] = [];
  readonly #finalCheck = new FinalCheck();
  /** The databases and hosts to which a service has sent something. */
  readonly #used = new Set<NodeId>();
  /** The servers to which an operation has sent something. */
  readonly #asked = new Set<NodeId>();
  #firstRound = Number.POSITIVE_INFINITY;
  /** The faults have healed, and all instances and replicas are back. */
  #hasRecovered = false;
  #violation: InvariantViolation | null = null;
  #unchecked: Unchecked | null;
  /** What ends a run, for messages. */
  readonly #lastStep: string;

  /** `reach` is told the name of each goal that the run reaches. */
  constructor(program: CheckedOperations, run: RunOfProgram, reach: (name: string) => void) {
    super();
    this.#program = program;
    this.#run = run;
    this.#reach = reach;
    this.preparation = new Preparation(program, run);
    this.redeliveries = new SeedRedeliveries(program, run, reach);
    this.#lastStep = program.check === undefined ? 'the final probe' : '`check`';
    this.#unchecked = { reason: `${this.#lastStep} never ran` };
  }

  get isPrepared(): boolean {
    return !needsPreparation(this.#program) || this.preparation.logins !== null;
  }

  /** Runs `prepare` once the services have got over their start, and over its faults. Ends the run if that fails. */
  async prepare(life: Life): Promise<void> {
    const run = this.#run;
    const production = run.production as Production;
    const { supervisor } = production;
    const { seed } = run.settings;
    const missing = (): string | null =>
      (run.starting() ?? run.notRecovered())?.why ?? (supervisor.hasTrouble ? 'a fault still lasts' : null);
    await this.#waitUntilNull(life, missing, RECOVERY_MS);
    await sleep(life, production.aftereffects > 0 ? RECONNECT_MS : WARM_UP_MS);
    const why = await this.#waitUntilNull(life, missing, RECOVERY_MS);
    const failure = why === null ? await this.preparation.run(life) : null;
    if (this.isPrepared) return;
    if (failure !== null && !supervisor.hasHadFault) throw prepareFailed(failure);
    const down = why === null || supervisor.hasTrouble ? null : run.notRecovered();
    if (down !== null) [this.#violation, this.#unchecked] = [staysDown(down), null];
    else if (failure === null) this.#unchecked = suspicious(`\`prepare\` never ran in seed ${seed}, because ${why}`);
    else this.#unchecked = suspicious(`\`prepare\` failed after a fault of the start in seed ${seed}: ${failure}`);
    production.effects.controls.stop();
  }

  /** Whether requests that got these statuses may have failed only because a login of `prepare` has expired or was lost. */
  #mayLackLogin(life: Life, statuses: readonly number[]): boolean {
    return this.preparation.logins?.mayBeGone(statuses, life.dateMs, this.#run.production?.supervisor.hasHadFault === true) === true;
  }

  uncaughtInCheck(error: unknown): void {
    this.#finalCheck.uncaught(error);
  }

  /** Only assertions count: requests that nobody awaits may fail under faults. */
  uncaughtInOperation(error: unknown): void {
    if (isAssertion(error)) this.#violate(createViolation({ kind: 'assertion', ...locateError(error) }));
  }

  #violate(violation: InvariantViolation): void {
    if (this.#run.settings.periodic?.notJudged !== undefined) return;
    if (!this.#run.survive(violation)) this.#violation ??= violation;
  }

  async perform(life: Life, client: NodeId, planned: PlannedOperation): Promise<Pick<Reply, 'outcome' | 'code'>> {
    const { key: round, value: id } = planned;
    const { seed, lastRound } = this.#run.settings;
    const name = (planned.op as { readonly f: string }).f;
    const operation = this.#program.operations[name];
    if (operation === undefined) throw new LightconeError('LC_USAGE', `the run has the operation ${name}, which \`operations\` lacks`);
    const row = this.#history.push(null) - 1;
    this.#firstRound = Math.min(this.#firstRound, round);
    while (this.#run.starting() !== null) await sleep(life, POLL_MS);
    if (round === lastRound) await this.#awaitRecoveryIfUntested(life, round);
    const balanced = this.#run.hasMigrationNode ? await beginBalancedOperation(life, this.#run, seed, id) : undefined;
    const random = balanced?.random ?? new Random(seed, 'operation', id);
    const context = { ...this.#surroundings(life), url: balanced?.url ?? random.pick(this.#run.readyUrls), round, id, random };
    const [startMs, seen] = [life.nowUs / 1000, [] as number[]];
    const endRecording = this.redeliveries.record(life, name, id);
    const { value, error } = await this.#attemptInTime(
      life,
      name,
      { seen, reroute: balanced?.reroute },
      () => operation(context),
      (thrown) => this.#mayLackLogin(life, seen) || this.uncaughtInOperation(thrown),
    );
    endRecording();
    this.#history[row] = {
      name,
      round,
      id,
      ok: error === null,
      status: seen.at(-1) ?? null,
      value,
      error,
      startMs,
      endMs: life.nowUs / 1000,
    };
    balanced?.end(this.#history[row]);
    this.#run.production?.deadlocks?.noteOperation({ client, result: this.#history[row], statuses: seen });
    const atEdge = edgeFailure(this.#run, this.#history[row]);
    if (atEdge !== null) this.#violate(atEdge);
    if (error !== null) return { outcome: 'info', code: error };
    this.#reach(acknowledgedGoal(name).name);
    return { outcome: 'ok' };
  }

  /** `seen` gets the statuses of the responses. */
  #attemptInTime(
    life: Life,
    name: string,
    requests: Pick<Requests, 'seen' | 'reroute'>,
    work: () => unknown,
    onError?: (error: unknown) => void,
  ): Promise<Ending> {
    const abort = new AbortController();
    return new Promise((resolve) => {
      const timeout = life.schedule(this.#program.timeoutMs * 1000, () => {
        resolve({ value: undefined, error: 'LC_TIMEOUT' });
        abort.abort();
      });
      void attemptOperation(name, { ...requests, started: [], signal: abort.signal }, work, onError).then((ending) => {
        timeout.run = null;
        resolve(ending);
      });
    });
  }

  /**
   * An aimed fault waits for its request, so no plan can keep a round free of faults. If faults have kept all earlier rounds from a
   * success, the last round therefore waits for the heal and the recovery. Otherwise the run could test nothing.
   */
  async #awaitRecoveryIfUntested(life: Life, round: number): Promise<void> {
    const isDisturbed = this.#run.production?.supervisor.hasHadFault === true;
    if (!isDisturbed || round === this.#firstRound || this.#history.some((result) => result?.ok === true)) return;
    await this.#waitUntilNull(life, () => (this.#hasRecovered ? null : 'the recovery'), Number.POSITIVE_INFINITY);
    await sleep(life, RECONNECT_MS);
  }

  /** Returns what `missing` says when it is null, or else when the time is up. */
  async #waitUntilNull<T>(life: Life, missing: () => T | null, limitMs = CHECK_LIMIT_MS): Promise<T | null> {
    const startUs = life.nowUs;
    // Runs that earlier releases saved poll at a fixed rate.
    const pauseMs = (): number =>
      this.#run.production === null ? POLL_MS : Math.max(POLL_MS, Math.floor((life.nowUs - startUs) / 20_000));
    while (missing() !== null && life.nowUs < startUs + limitMs * 1000) await sleep(life, pauseMs());
    return missing();
  }

  #surroundings(life: Life) {
    const { frontUrls, urls, state } = this.#run;
    return { ...this.#queriesOf(life), url: frontUrls[0] as string, urls, state, mail: this.#run.mail.mailbox };
  }

  /** Resolves when the run can end. `faults` are those of its plan. */
  async check(life: Life, faults: readonly Fault[]): Promise<void> {
    const { replicas, rollout, settings } = this.#run;
    const { seed } = settings;
    replicas.settle();
    if (rollout !== null) await this.#waitUntilNull(life, () => (rollout.isOver ? null : 'the rollout'), Number.POSITIVE_INFINITY);
    const unsettled = await this.#waitUntilNull(life, () => replicas.settling(), RECOVERY_MS);
    if (this.#run.production !== null && !(await this.#recovers(life))) return;
    const missing = unsettled ?? (await this.#waitUntilNull(life, () => this.#run.starting() ?? this.#run.restarting()))?.why;
    const end = missing === undefined ? 'did not run to its end' : `never ran, because ${missing}`;
    this.#unchecked = suspicious(`${this.#lastStep} ${end} in seed ${seed}`);
    if (missing !== undefined) return;
    this.#hasRecovered = true;
    while (this.#history.includes(null)) await sleep(life, 10 * POLL_MS);
    if (this.redeliveries.hasWorkLeft) await this.redeliveries.finish(life);
    const skewedMs = this.#run.clocks.settledMs - life.nowUs / 1000;
    if (this.#violation === null && skewedMs > 0) await sleep(life, skewedMs);
    if (this.#violation === null) await sleep(life, this.#program.settleMs ?? settings.settleMs);
    if (rollout !== null)
      for (const violation of await judgeRollout(life, this.#run, this.#program.accept, this.#reach)) this.#violate(violation);
    if (this.#violation !== null) return;
    const { notJudged, mayHideViolation } = settings.periodic ?? {};
    if (notJudged !== undefined) {
      this.#unchecked = { reason: notJudged, mayHideViolation };
      return;
    }
    const outcome = await this.#runCheck(life);
    if (outcome.kind === 'failed') this.#violate(createViolation({ ...outcome, kind: 'check' }));
    if (outcome.kind === 'failed') this.#unchecked = null;
    else if (outcome.kind === 'undecided') this.#unchecked = this.#undecided('`check`', outcome.text, outcome.lacksLogin);
    else if (outcome.kind === 'passed') this.#unchecked = this.#whyPassIsEmpty(seed);
    if (settings.probe !== undefined && this.#violation === null) await this.#probe(life, seed, settings.probe.excused, faults);
  }

  /** Other seeds make up for one with periodic work: logins and data may well be gone after hours. */
  #undecided(step: string, why: string, lacksLogin = false): Unchecked {
    if (this.#run.settings.periodic?.tickMs === undefined)
      return suspicious(`${step} could not decide in seed ${this.#run.settings.seed}: ${why}`);
    const cause = lacksLogin ? `a login of \`prepare\` may have expired: ${LOGIN_ADVICE}` : why;
    return { reason: `${step} could not decide after periodic work: ${cause}` };
  }

  /** A definition with `settleMs` has said itself how long its work takes. A `check` that sends requests needs its logins. */
  #jobWaitMs(life: Life, sendsRequests: boolean): number {
    if (this.#program.settleMs !== undefined) return 0;
    const expiresMs = (sendsRequests ? this.preparation.logins?.expiresMs : undefined) ?? Number.POSITIVE_INFINITY;
    const leftMs = Math.floor((expiresMs - life.dateMs - RECONNECT_MS) / 1000) * 1000;
    return Math.max(0, Math.min(this.#run.settings.periodic?.jobWaitMs ?? 0, leftMs));
  }

  /** A run without a fault and without a server error needs no probe. */
  async #probe(life: Life, seed: number, excused: readonly string[], faults: readonly Fault[]): Promise<void> {
    const { operations, check } = this.#program;
    const { production, frontUrls: urls } = this.#run;
    const history = this.#history as readonly OperationResult[];
    if (production?.supervisor.hasHadFault !== true && !history.some(({ error }) => isServerFailure(error))) return;
    const call = ({ name, ...own }: ProbeCall): Promise<Ending> => {
      const context = { ...this.#surroundings(life), ...own, random: new Random(seed, 'operation', own.id) };
      return this.#attemptInTime(life, name, { seen: [] }, () => operations[name]?.(context));
    };
    const request = { operations: Object.keys(operations), history, urls, excused, call, reach: this.#reach };
    const repetitions = production !== null && check === undefined ? await repeatFaults(production, faults, request) : undefined;
    const { logins } = this.preparation;
    if (logins?.hasExpired(life.dateMs) === true) {
      if (check === undefined) this.#unchecked ??= { reason: `a login of \`prepare\` had expired before the final probe: ${LOGIN_ADVICE}` };
      return;
    }
    const lacksLogin = ({ error }: Ending): boolean =>
      error !== null && logins?.mayBeGone([statusOfCode(error) ?? Number(/\d+$/.exec(error))], life.dateMs, false) === true;
    const ending = await probe(life, { ...request, repetitions, lacksLogin });
    if (typeof ending === 'string') this.#unchecked = this.#undecided('the final probe', `${ending}; ${LOGIN_ADVICE}`);
    else this.#violation ??= ending;
  }

  /** Waits until all instances are up. If one stays down, that is the violation. */
  async #recovers(life: Life): Promise<boolean> {
    const outage = await this.#waitUntilNull(life, () => this.#run.notRecovered(), RECOVERY_MS);
    if (outage !== null) [this.#violation, this.#unchecked] = [this.#violation ?? staysDown(outage), null];
    return outage === null;
  }

  /**
   * A service may learn only from a request of `check` that one of its connections is gone. That request then fails through no fault
   * of the service, so `check` runs again if one of its requests failed while something of the kind happened. A channel of gRPC
   * fails calls without trying to connect, so `check` also gets one further attempt after the longest backoff.
   */
  async #runCheck(life: Life): Promise<CheckOutcome> {
    const { settleMs, check = () => undefined } = this.#program;
    const { production } = this.#run;
    const context = { ...this.#surroundings(life), hosts: this.#run.hostRequests, failovers: this.#run.replicas.failovers };
    const history = this.#history as readonly OperationResult[];
    let hasAwaitedBackoff = false;
    for (let attempt = 1; ; attempt++) {
      if (production !== null && !(await this.#recovers(life))) return { kind: 'unfinished' };
      const before = production?.aftereffects;
      const requests = { seen: [] as number[], signal: null };
      const hasFailedRequest = (error: unknown): boolean => requests.seen.some((status) => status >= 500) || isRequestError(error);
      let lacksLogin = false;
      let awaitsBackoff = false;
      const isDisturbed = (error: unknown): boolean => {
        lacksLogin = this.#mayLackLogin(life, [...requests.seen, ...statusesInError(error)]);
        const hasMetAftereffect = attempt < CHECK_ATTEMPTS && production?.aftereffects !== before;
        awaitsBackoff = !hasMetAftereffect && !hasAwaitedBackoff && production?.mayBeBackingOff === true;
        return (hasMetAftereffect || awaitsBackoff) && hasFailedRequest(error);
      };
      const once = (eventually: CheckContext['eventually']): unknown =>
        withRequests(requests, () => check({ ...context, history: [...history], eventually }));
      const outcome = await this.#finalCheck.run(life, once, settleMs === undefined, isDisturbed, () =>
        this.#jobWaitMs(life, requests.seen.length > 0),
      );
      if (outcome.kind === 'failed' && lacksLogin)
        return {
          kind: 'undecided',
          lacksLogin,
          text: `${outcome.text}. A login of \`prepare\` may have expired or been lost: ${LOGIN_ADVICE}`,
        };
      if (outcome.kind !== 'disturbed') return outcome;
      if (awaitsBackoff) await sleep(life, LONGEST_BACKOFF_MS);
      hasAwaitedBackoff ||= awaitsBackoff;
    }
  }

  #whyPassIsEmpty(seed: number): Unchecked | null {
    const dead = this.#run.deadService();
    if (dead !== null) return suspicious(`${this.#lastStep} passed in seed ${seed}, but ${dead}`);
    const isHost = (id: NodeId): boolean => this.#run.hostAt(id) !== undefined;
    // Operations may also leave work for a service: in a database, or in the `state` of a stub.
    const usedNames = [...this.#used].map((id) => this.#run.backendBetween(1, id));
    const isReached =
      [...this.#asked].some((id) => this.#run.isInstance(id) || (usedNames.includes(this.#run.backendBetween(1, id)) && !isHost(id))) ||
      (this.#run.state !== undefined && [...this.#used].some(isHost));
    return isReached ? null : { reason: 'no operation reached a service, or a database that a service uses: does it send its request?' };
  }

  override sent(from: NodeId, to: NodeId): void {
    if (this.#run.isPreparing) return;
    // The first client runs `check`.
    if (from > this.#run.serverCount + 1) this.#asked.add(to);
    const backend = this.#used.has(to) ? undefined : this.#run.backendBetween(from, to);
    if (backend === undefined) return;
    this.#used.add(to);
    this.#reach(usedGoal(backend).name);
  }

  /** Any other violation comes first, unless the plan ends at this deadlock. */
  #judgeDeadlocks(): void {
    const { failsAtDeadlocks = [], survives, seed } = this.#run.settings;
    const deadlocks = this.#run.production?.deadlocks?.findDeadlocks() ?? [];
    for (const facts of deadlocks) if (!failsAtDeadlocks.includes(facts.ending)) this.#reach(deadlockGoal(facts, seed));
    const violations = failsAtDeadlocks.flatMap((ending) => deadlocks.filter((facts) => facts.ending === ending)).map(createViolation);
    const [fatal = null] = violations.filter((violation) => !this.#run.survive(violation));
    this.#violation = survives === true ? (fatal ?? this.#violation) : (this.#violation ?? fatal);
  }

  override finished(): void {
    this.#judgeDeadlocks();
    const [notReplayed] = Object.values(this.preparation.replayFailures ?? {});
    if (notReplayed !== undefined) this.#unchecked = { reason: notReplayed };
    this.#run.mayHideViolation = this.#unchecked?.mayHideViolation === true;
    if (this.#violation !== null) throw this.#violation;
  }

  override uncheckedBecause(): string | null {
    return this.#unchecked?.reason ?? null;
  }
}
