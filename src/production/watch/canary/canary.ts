/**
 * Writes unique, growing numbers at the server that leads, and reads them through every server: what clients see, measured
 * by one clock. It runs beside the looks, which never wait for it. After a change of the lead it writes only once the new
 * leader has shown what it has, since a later write would cover up one that was lost.
 */
import { getOrCreate } from '../../../base/core/index.ts';
import type { SystemClient } from '../../../clusters/adapters/index.ts';
import { takesWrites } from '../graph/graph.ts';
import type { CanaryOperation } from '../polling/observation.ts';
import { type Answer, hasAnswered, type View } from '../polling/view.ts';
import type { CanaryAccess } from './canary-access.ts';

/** So often the leader must show that a write is gone: detectors want to see it twice. */
const SHOWN = 3;

/** A replica that is delayed on purpose, and a server without the cluster's data, are not expected to show a write. */
const showsWrites = ({ role, delayMs = 0, membership = 'voter' }: Answer): boolean =>
  (role === 'primary' || delayMs === 0) && (membership === 'voter' || membership === 'learner');

export class Canary {
  readonly #access: CanaryAccess;
  readonly #nowMs: () => number;
  readonly #clients = new Map<string, SystemClient>();
  #isReady = false;
  /** In a cache, a value that is absent says nothing. */
  #isCache = false;
  #leader: string | null = null;
  /** The last value that was acknowledged, and how often the leader has not shown it since. */
  #last: { readonly value: number; missed: number } | null = null;
  #value = 0;
  #done: CanaryOperation[] = [];
  #round: Promise<void> | null = null;

  /** `nowMs`: Unix time that never goes back. */
  constructor(access: CanaryAccess, nowMs: () => number) {
    this.#access = access;
    this.#nowMs = nowMs;
  }

  /** Begins a round, unless one is under way, and returns what was done since the call before. */
  take(views: readonly View[]): readonly CanaryOperation[] {
    this.#round ??= this.#goRound(views.filter(hasAnswered).filter(showsWrites)).finally(() => {
      this.#round = null;
    });
    const done = this.#done;
    this.#done = [];
    return done;
  }

  async close(): Promise<void> {
    await this.#round;
    await Promise.all([...this.#clients.values()].map((client) => client.close()));
  }

  async #goRound(answers: readonly Answer[]): Promise<void> {
    // The canary's own write must not be what makes a fenced primary advance.
    const oneCommits = answers.some(({ commit }) => commit?.can === 'yes');
    const acting = answers
      .filter(({ commit }) => !(oneCommits && commit?.can === 'unknown'))
      .filter((answer, i) => takesWrites(answer) && answers.findIndex(({ instance }) => instance === answer.instance) === i)
      .map(({ node }) => node);
    if (this.#leader === null || !acting.includes(this.#leader)) this.#leader = acting[0] ?? null;
    const leader = this.#leader;
    this.#isCache = answers.some(({ node, evicts }) => node === leader && evicts === true);
    if (!this.#isReady && leader !== null)
      this.#isReady = (await this.#record(leader, 'write', null, () => this.#access.prepare(leader))).outcome === 'ok';
    if (!this.#isReady) return;
    const readAll = () => Promise.all(answers.map(({ node }) => this.#do(node, 'read', null)));
    const reads = await readAll();
    if (leader === null) return;
    const shown = reads.find(({ node }) => node === leader) as CanaryOperation;
    if (this.#last !== null && shown.outcome !== 'ok') return await this.#leaveOutWrite(shown);
    if (this.#last !== null && !this.#isEvicted(shown) && (shown.value ?? 0) < this.#last.value) {
      // While several lead, nobody knows whose values will stay.
      if (acting.length === 1) this.#last.missed++;
      if (this.#last.missed < SHOWN) return;
    }
    this.#value = Math.max(this.#value + 1, Math.floor(this.#nowMs()));
    const { outcome, value, code } = await this.#do(leader, 'write', this.#value);
    if (outcome !== 'ok') {
      // Its place may be gone.
      if (code !== 'LC_TIMEOUT') await this.#access.prepare(leader);
      return;
    }
    this.#last = { value: value as number, missed: 0 };
    // Most followers are late by milliseconds: nobody sees that a second later.
    await readAll();
  }

  #isEvicted({ f, outcome, value }: CanaryOperation): boolean {
    return this.#isCache && f === 'read' && outcome === 'ok' && value === null;
  }

  /** Counts as a failed write, so that a canary never stops unnoticed. Its place may be gone, and is made again. */
  async #leaveOutWrite({ node, code = 'ERROR' }: CanaryOperation): Promise<void> {
    await this.#record(node, 'write', null, async () => {
      await this.#access.prepare(node);
      return { outcome: 'fail', code };
    });
  }

  #do(node: string, f: CanaryOperation['f'], value: number | null): Promise<CanaryOperation> {
    const client = getOrCreate(this.#clients, node, () => this.#access.client(node));
    return this.#record(node, f, value, () => client.invoke({ f, key: 'canary', ...(value === null ? {} : { value }) }));
  }

  /** What makes the place for the values is told only if it fails: then it is a write that was not done. */
  async #record(
    node: string,
    f: CanaryOperation['f'],
    given: number | null,
    work: () => ReturnType<SystemClient['invoke']>,
  ): Promise<CanaryOperation> {
    const calledMs = this.#nowMs();
    const { outcome, value, code } = await work();
    const grant = code === undefined ? undefined : this.#access.grantFor?.(node, code);
    const operation: CanaryOperation = {
      node,
      f,
      outcome,
      calledMs,
      answeredMs: this.#nowMs(),
      value: f === 'read' && typeof value === 'number' ? value : given,
      ...(code === undefined ? {} : { code }),
      ...(grant === undefined ? {} : { grant }),
    };
    if ((f === 'read' || given !== null || outcome !== 'ok') && !this.#isEvicted(operation)) this.#done.push(operation);
    return operation;
  }
}
