/**
 * The worker's side of searches. Each slot reads the description of a search and gives its proof before it takes a task,
 * so a worker with other code neither answers a task nor keeps it from the others. Searches take turns.
 */
import { randomBytes } from 'node:crypto';
import type { JsMsg } from '@nats-io/jetstream';
import { nextResult, PartCollector, publishInParts } from '../large-messages.ts';
import { MOST_ATTEMPTS, type Queue } from '../queue-streams.ts';
import { MOST_BYTES } from '../run-files.ts';
import { type Job, pullOrder, sendUntilStored, type WorkerSettings, type WorkKind } from '../worker-loop.ts';
import {
  aboutOf,
  aliveSubject,
  isDescribed,
  offerOf,
  PROOF,
  prefixOfSearches,
  printable,
  type Report,
  readOrderSubject,
  removeSearch,
} from './search-messages.ts';

export interface DescribedSearch {
  readonly id: string;
  readonly description: Uint8Array;
}

export type TaskEnd =
  | { readonly kind: 'result'; readonly content: Uint8Array }
  /** `returned`: the task goes back into the queue. The others are those of a `TaskAnswer`. */
  | { readonly kind: 'error' | 'abandoned' | 'returned'; readonly reason: string };

/** Runs one program for one slot. Neither method rejects. */
export interface ProgramSlot {
  /** Returns how this machine differs from the description, or null. It is called before each task, so it remembers a proof. */
  prove(search: DescribedSearch): Promise<string | null>;
  run(search: DescribedSearch, task: string): Promise<TaskEnd>;
}

/** For the path of each program that the operator has allowed, its slots. */
export type AllowedPrograms = ReadonlyMap<string, readonly ProgramSlot[]>;

/** The operator may have updated the files by then. */
const PROVE_AGAIN_MS = 15_000;
const ALIVE_MS = 2000;
/** A machine that only lost its connection for longer publishes its search again. */
const REMOVE_AFTER_MS = 60_000;

interface KnownSearch {
  readonly id: string;
  readonly program: string;
  description: Uint8Array | null;
  /** The latest proof that was sent. */
  proof: Report | null;
  refusedMs: number;
  askedMs: number;
  /** Since when the asking machine has been without a connection. Null while it has one. */
  goneMs: number | null;
  seenMs: number;
}

export const searchWork = (programs: AllowedPrograms): WorkKind => ({
  offers: [...programs.keys()].map(offerOf),
  open(queue, settings) {
    const worker = new SearchWorker(programs, settings, queue);
    return Promise.resolve((subjects, slot) => worker.next(subjects, slot));
  },
});

class SearchWorker {
  readonly #programs: AllowedPrograms;
  readonly #settings: WorkerSettings;
  readonly #queue: Queue;
  /** The search that was served last is last. */
  readonly #searches = new Map<string, KnownSearch>();

  constructor(programs: AllowedPrograms, settings: WorkerSettings, queue: Queue) {
    this.#programs = programs;
    this.#settings = settings;
    this.#queue = queue;
  }

  async next(subjects: readonly string[], slot: number): Promise<Job | null> {
    for (const search of this.#searchesIn(subjects)) {
      if (this.#settings.stopped() || !(await this.#isAlive(search))) continue;
      const runner = this.#programs.get(search.program)?.[slot] as ProgramSlot;
      const described = await this.#prove(search, runner);
      // The search may have ended during the proof, and its consumer with it.
      if (described === null || !(await isDescribed(this.#queue, search.id))) continue;
      const message = await pullOrder(this.#queue, search.id);
      if (message === null) continue;
      this.#searches.delete(search.id);
      this.#searches.set(search.id, search);
      return { message, carryOut: () => this.#carryOut(message, described, runner) };
    }
    return null;
  }

  /** The searches of allowed programs that have tasks in the queue. */
  #searchesIn(subjects: readonly string[]): readonly KnownSearch[] {
    const nowMs = this.#settings.nowMs();
    const ids = new Set(subjects.flatMap((subject) => readOrderSubject(subject)?.search ?? []));
    for (const id of ids) {
      const program = [...this.#programs.keys()].find((path) => id.startsWith(prefixOfSearches(path)));
      if (program === undefined) continue;
      const never = Number.NEGATIVE_INFINITY;
      const search = this.#searches.get(id) ?? {
        id,
        program,
        description: null,
        proof: null,
        refusedMs: never,
        askedMs: never,
        goneMs: null,
      };
      this.#searches.set(id, Object.assign(search, { seenMs: nowMs }));
    }
    for (const { id, seenMs } of this.#searches.values()) if (nowMs - seenMs > REMOVE_AFTER_MS) this.#searches.delete(id);
    return [...this.#searches.values()].filter(({ id }) => ids.has(id));
  }

  /** The server says at once that nobody subscribes. A machine that is busy with a run answers late, so only the first answer is awaited. */
  async #isAlive(search: KnownSearch): Promise<boolean> {
    const { nowMs, log } = this.#settings;
    if (nowMs() - search.askedMs > ALIVE_MS) {
      const mustWait = search.askedMs < 0 || search.goneMs !== null;
      search.askedMs = nowMs();
      const asked = this.#queue.connection
        .request(aliveSubject(search.id), undefined, { timeout: ALIVE_MS / 2 })
        .then(
          () => false,
          (error: { isNoResponders?(): boolean }) => error.isNoResponders?.() === true,
        )
        .then((isGone) => {
          search.goneMs = isGone ? (search.goneMs ?? nowMs()) : null;
        });
      if (mustWait) await asked;
    }
    if (search.goneMs === null) return true;
    if (nowMs() - search.goneMs > REMOVE_AFTER_MS && this.#searches.delete(search.id)) {
      await removeSearch(this.#queue, search.id);
      log(`${search.program}: removed the tasks of a search whose machine is gone`);
    }
    return false;
  }

  /** Null unless this slot may take tasks of the search. */
  async #prove(search: KnownSearch, runner: ProgramSlot): Promise<DescribedSearch | null> {
    const { nowMs, log, stopped, worker } = this.#settings;
    if (nowMs() - search.refusedMs < PROVE_AGAIN_MS) return null;
    search.description ??= await this.#readDescription(search.id);
    if (search.description === null) return null;
    const described = { id: search.id, description: search.description };
    const difference = await runner.prove(described);
    if (stopped()) return null;
    const proof: Report = { kind: difference === null ? 'joined' : 'refused', worker, reason: printable(difference ?? '') };
    if (difference !== null) search.refusedMs = nowMs();
    if (search.proof?.kind !== proof.kind || search.proof.reason !== proof.reason) {
      search.proof = proof;
      log(`${search.program}: ${difference === null ? 'joined a search' : `taking no part in a search: ${proof.reason}`}`);
      await this.#send(search.id, PROOF, proof);
    }
    return difference === null ? described : null;
  }

  async #readDescription(search: string): Promise<Uint8Array | null> {
    const parts = new PartCollector();
    for (let seq = 1; ; ) {
      const message = await nextResult(this.#queue, aboutOf(search), seq);
      if (message === null) return null;
      seq = message.seq + 1;
      const joined = parts.take(message.subject, message.data);
      if (joined !== null) return joined.content;
    }
  }

  async #carryOut(message: JsMsg, search: DescribedSearch, runner: ProgramSlot): ReturnType<Job['carryOut']> {
    const { log, stopped, worker } = this.#settings;
    const task = readOrderSubject(message.subject)?.task;
    if (task === undefined) return 'dropped';
    const attempts = message.info.deliveryCount - 1;
    const end: TaskEnd =
      attempts >= MOST_ATTEMPTS
        ? { kind: 'abandoned', reason: `${attempts} processes ended in the middle of it` }
        : withinLimit(await runner.run(search, task));
    if (stopped() && end.kind !== 'result') return 'returned';
    log(`${this.#searches.get(search.id)?.program ?? search.id}: ${task}: ${end.kind === 'result' ? 'done' : printable(end.reason)}`);
    if (end.kind === 'returned') return 'returned';
    const report: Report = { kind: end.kind, worker, reason: end.kind === 'result' ? '' : printable(end.reason) };
    return (await this.#send(search.id, task, report, end.kind === 'result' ? end.content : undefined)) ? 'done' : 'dropped';
  }

  /** Returns false if the search has ended. */
  async #send(search: string, name: string, report: Report, content: Uint8Array = new Uint8Array()): Promise<boolean> {
    const attempt = randomBytes(6).toString('hex');
    const message = { owner: search, name, attempt, content, last: JSON.stringify(report), lastId: attempt };
    let isWanted = false;
    await sendUntilStored(this.#settings, name, async () => {
      isWanted = await isDescribed(this.#queue, search);
      if (isWanted) await publishInParts(this.#queue, message);
    });
    return isWanted;
  }
}

const withinLimit = (end: TaskEnd): TaskEnd =>
  end.kind === 'result' && end.content.length > MOST_BYTES
    ? { kind: 'error', reason: `its result of ${end.content.length} bytes is too large to be sent` }
    : end;
