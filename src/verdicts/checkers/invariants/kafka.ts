/**
 * Logs with offsets (the kafka workload of Jepsen and Maelstrom). Each acknowledged message has one offset, and
 * consumers read every message in order. Violations: a message is lost, has two offsets or shares one; a consumer skips
 * messages or goes back; the sends of one process go back; a failed send or an open transaction is read; committed
 * offsets go back. The lag of a consumer is not a violation. Cycles of transactions (G0, G1c) are not checked.
 */
import { getOrCreate, lowerBound, type Value } from '../../../base/core/index.ts';
import { FAIL, type History, INFO, OK, type TraceView } from '../../trace/index.ts';
import { Meter } from '../budget.ts';
import type { CheckResult } from '../checker.ts';
import { identity } from '../isolation/dependencies.ts';
import { showValue, Teller } from '../story.ts';
import { skipped } from '../versions.ts';
import { type LogOperation, logOperations, type Message } from './log-operations.ts';
import { type Breach, conclude, operationChecker } from './rows.ts';

interface Send {
  readonly row: number;
  readonly offset: number | null;
}

/** The state of one log. */
interface Log {
  readonly key: string;
  readonly sends: Map<Value, Send[]>;
  /** The values that were sent to or read from each offset, each with the first row that shows it. */
  readonly at: Map<number, Map<Value, { readonly value: Value; readonly row: number }>>;
  /** The values that consumers received, each with the first consumer's operation. */
  readonly read: Map<Value, number>;
  /** The known offsets in ascending order. */
  offsets: readonly number[];
  /** The highest offset reached by a consumer that continues where it had stopped, and that operation. */
  furthest: number;
  furthestBy: number;
  /** Known offsets that a consumer skipped. */
  readonly passed: Set<number>;
}

export const kafka = operationChecker('kafka', (view, budget) => {
  const operations = logOperations(view);
  if (operations.length === 0) return skipped('kafka is decided for logs with offsets: send, poll');
  const meter = new Meter(budget);
  const logs = new Logs(view, meter);
  for (const operation of operations) logs.take(operation);
  logs.sort();
  if (meter.exhausted === null) {
    logs.contents();
    logs.consumers(operations);
    logs.producers(operations);
    logs.committed(operations);
    logs.losses(operations);
  }
  return logs.result();
});

class Logs {
  readonly #view: TraceView;
  readonly #history: History;
  readonly #teller: Teller;
  readonly #meter: Meter;
  readonly #logs = new Map<string, Log>();
  readonly #breaches: Breach[] = [];
  readonly #warnings: Breach[] = [];
  #polled = 0;
  #sent = 0;
  /** Acknowledged messages that no answer contains, but that a missing answer may have contained. */
  #doubtful = 0;

  constructor(view: TraceView, meter: Meter) {
    this.#view = view;
    this.#history = view.history;
    this.#teller = new Teller(view.history, view.timed);
    this.#meter = meter;
  }

  #log(key: string): Log {
    return getOrCreate(this.#logs, key, () => {
      const fresh = { sends: new Map(), at: new Map(), read: new Map(), passed: new Set<number>() };
      return { key, ...fresh, offsets: [], furthest: -1, furthestBy: -1 };
    });
  }

  #place(log: Log, { offset, value }: Message, row: number): void {
    if (offset === null) return;
    const there = getOrCreate(log.at, offset, () => new Map());
    if (!there.has(identity(value))) there.set(identity(value), { value, row });
  }

  take({ row, sends, polls }: LogOperation): void {
    for (const message of sends) {
      if (!this.#meter.spend(1)) return;
      const log = this.#log(message.key);
      getOrCreate(log.sends, identity(message.value), () => []).push({ row, offset: message.offset });
      if (this.#history.status[row] === OK) this.#sent++;
      this.#place(log, message, row);
    }
    for (const { key, from, messages } of polls) {
      const log = this.#log(key);
      for (const message of messages) {
        if (!this.#meter.spend(1)) return;
        this.#polled++;
        this.#place(log, message, row);
        if (!log.read.has(identity(message.value))) log.read.set(identity(message.value), row);
        if (from !== null || message.offset === null || message.offset <= log.furthest) continue;
        log.furthest = message.offset;
        log.furthestBy = row;
      }
    }
  }

  sort(): void {
    for (const log of this.#logs.values()) log.offsets = [...log.at.keys()].sort((x, y) => x - y);
  }

  #say(kind: string, message: string, operations: readonly number[], certain = true): void {
    (certain ? this.#breaches : this.#warnings).push({ kind, message, operations });
  }

  #got(row: number, { key, value, offset }: Message): string {
    return `${this.#teller.process(row)} polled ${showValue(value)}${offset === null ? '' : ` (offset ${offset})`} of ${key} at ${this.#teller.begin(row)}`;
  }

  /** Each offset has one message, and each message one offset. It was sent, and the send did not fail. */
  contents(): void {
    for (const log of this.#logs.values()) {
      const places = new Map<Value, { readonly value: Value; readonly offsets: number[]; readonly rows: number[] }>();
      for (const offset of log.offsets) {
        const there = [...(log.at.get(offset)?.values() ?? [])];
        if (there.length > 1) {
          const values = there.map(({ value }) => showValue(value)).join(' and ');
          this.#say(
            'inconsistent-offsets',
            `offset ${offset} of ${log.key} holds ${values}`,
            there.map(({ row }) => row),
          );
        }
        for (const { value, row } of there) {
          const place = getOrCreate(places, identity(value), () => ({ value, offsets: [], rows: [] }));
          place.offsets.push(offset);
          place.rows.push(row);
        }
      }
      for (const [id, { value, offsets, rows }] of places) {
        const times = (log.sends.get(id) ?? []).filter(({ row }) => this.#history.status[row] !== FAIL).length;
        if (offsets.length <= Math.max(1, times)) continue;
        const message = `${showValue(value)} is in ${log.key} at offsets ${offsets.join(' and ')}, and was sent ${times === 1 ? 'once' : `${times} times`}`;
        this.#say('duplicate', message, rows);
      }
    }
  }

  /** Checks what each consumer received: whether it was visible, and whether it follows the consumer's previous messages. */
  consumers(operations: readonly LogOperation[]): void {
    const positions = new Map<number, Consumer>();
    for (const operation of operations) {
      const { row, polls, assigned } = operation;
      const process = this.#history.process[row] as number;
      const consumer = getOrCreate(positions, process, () => ({ last: new Map(), shared: false, moved: new Set<string>() }));
      if (assigned !== null) {
        for (const key of consumer.last.keys()) if (!assigned.keys.has(key)) consumer.last.delete(key);
        consumer.shared = assigned.shared;
        consumer.moved = new Set(assigned.keys);
      }
      const before = new Map(consumer.last);
      for (const { key, from, messages } of polls) {
        const log = this.#log(key);
        let last: Position | undefined = from === null ? consumer.last.get(key) : { offset: from - 1, row: ASKED };
        let within = from !== null;
        for (const message of messages) {
          if (!this.#meter.spend(1)) return;
          this.#seen(operation, log, message);
          const { offset } = message;
          if (offset === null) continue;
          // A new assignment may begin at the beginning again.
          const restarts = !within && consumer.moved.has(key) && offset === log.offsets[0] && before.get(key) === last;
          if (last !== undefined && !restarts) this.#follows(log, last, message, row, within || !consumer.shared);
          last = { offset, row };
          within = true;
        }
        if (last !== undefined && from === null) consumer.last.set(key, last);
        if (messages.length > 0) consumer.moved.delete(key);
      }
    }
  }

  #seen({ row, sends }: LogOperation, log: Log, message: Message): void {
    const { status, invoke, complete } = this.#history;
    const senders = (log.sends.get(identity(message.value)) ?? []).map((send) => send.row);
    const possible = senders.filter((send) => status[send] !== FAIL);
    const [failed] = senders;
    if (senders.length === 0) this.#say('unexpected-message', `${this.#got(row, message)}, which nobody had sent`, [row]);
    else if (possible.length === 0) this.#say('G1a', `${this.#got(row, message)}, whose send had failed`, [failed as number, row]);
    else if (possible.every((send) => (invoke[send] as number) > (complete[row] as number)))
      this.#say('unexpected-message', `${this.#got(row, message)}, which was only sent later`, [possible[0] as number, row]);
    else if (sends.length > 0 && possible.every((send) => send === row))
      this.#say('precommitted-read', `${this.#got(row, message)}, which its own transaction was only sending`, [row]);
  }

  #follows(log: Log, last: Position, message: Message, row: number, certain: boolean): void {
    const offset = message.offset as number;
    const one = last.row === row;
    const rows = last.row === ASKED ? [row] : [last.row, row];
    const where = last.row === ASKED ? `, having asked from offset ${last.offset + 1} on` : ` after offset ${last.offset}`;
    if (offset <= last.offset) {
      this.#say(one ? 'int-nonmonotonic-poll' : 'nonmonotonic-poll', `${this.#got(row, message)}${where}`, rows, certain);
      return;
    }
    const between = log.offsets.slice(lowerBound(log.offsets, last.offset + 1), lowerBound(log.offsets, offset));
    if (between.length === 0) return;
    this.#meter.spend(between.length);
    if (certain) for (const missed of between) log.passed.add(missed);
    const missed = between.slice(0, 3).map((at) => `${showValue([...(log.at.get(at)?.values() ?? [])][0]?.value ?? null)} (offset ${at})`);
    const more = between.length > 3 ? ` and ${between.length - 3} more` : '';
    const source =
      log.at
        .get(between[0] as number)
        ?.values()
        .next().value?.row ?? row;
    const sentence = `${this.#got(row, message)}${where}, and skipped ${missed.join(', ')}${more}`;
    this.#say(one ? 'int-poll-skip' : 'poll-skip', sentence, [source, ...rows], certain);
  }

  /** The messages that one process sends to a log must have ascending offsets. */
  producers(operations: readonly LogOperation[]): void {
    const { process, status } = this.#history;
    const last = new Map<string, Position & { readonly value: Value }>();
    for (const { row, sends } of operations) {
      if (status[row] !== OK) continue;
      for (const { key, value, offset } of sends) {
        if (offset === null || !this.#meter.spend(1)) continue;
        const name = `${process[row]} ${key}`;
        const before = last.get(name);
        last.set(name, { offset, row, value });
        if (before === undefined || before.offset < offset) continue;
        const kind = before.row === row ? 'int-nonmonotonic-send' : 'nonmonotonic-send';
        const message = `${this.#teller.process(row)} sent ${showValue(value)} to ${key} after ${showValue(before.value)}, but it is earlier in the log: offset ${offset}, not after ${before.offset}`;
        this.#say(kind, message, [before.row, row]);
      }
    }
  }

  /** Finds acknowledged messages that consumers passed without receiving them. */
  losses(operations: readonly LogOperation[]): void {
    const { status, invoke } = this.#history;
    const unanswered = operations.filter(({ row, polling }) => polling && status[row] === INFO).map(({ row }) => invoke[row] as number);
    const lastUnanswered = unanswered.at(-1) ?? -1;
    const lost: Breach[] = [];
    for (const log of this.#logs.values()) {
      for (const [id, sends] of log.sends) {
        const send = sends.find(
          ({ row, offset }) => status[row] === OK && offset !== null && (offset < log.furthest || log.passed.has(offset)),
        );
        if (send === undefined || log.read.has(id) || !this.#meter.spend(1)) continue;
        const offset = send.offset as number;
        // A poll that was never answered may have got it, and moved the position of the others.
        if (!log.passed.has(offset) && lastUnanswered > (invoke[send.row] as number)) {
          this.#doubtful++;
          continue;
        }
        const value = showValue([...(log.at.get(offset)?.values() ?? [])].find((there) => identity(there.value) === id)?.value ?? null);
        const past = log.furthest > offset ? `, though ${this.#teller.process(log.furthestBy)} got to offset ${log.furthest}` : '';
        const message = `${value} (offset ${offset} of ${log.key}) was acknowledged to ${this.#teller.process(send.row)} at ${this.#teller.end(send.row)}, and nobody ever polled it${past}`;
        lost.push({ kind: 'lost-write', message, operations: log.furthest > offset ? [send.row, log.furthestBy] : [send.row] });
      }
    }
    this.#breaches.unshift(...lost);
  }

  /**
   * A committed offset must be one that a client committed, and must not be older than one that had certainly replaced
   * it.
   */
  committed(operations: readonly LogOperation[]): void {
    const { status, invoke, complete } = this.#history;
    const commits = new Map<string, Position[]>();
    for (const { row, commits: own } of operations)
      if (status[row] !== FAIL)
        for (const [key, offset] of own) {
          getOrCreate(commits, key, () => []).push({ offset, row });
        }
    for (const { row, committed } of operations) {
      for (const [key, offset] of committed) {
        const begun = (commits.get(key) ?? []).filter((commit) => (invoke[commit.row] as number) < (complete[row] as number));
        if (!this.#meter.spend(1 + begun.length)) return;
        const same = begun.filter((commit) => commit.offset === offset);
        const what = `${this.#teller.process(row)} was told at ${this.#teller.end(row)} that ${offset === null ? 'no offset' : `offset ${offset}`} of ${key} is committed`;
        // A consumer that starts there misses what nobody has processed. To start too early is only stale; many services answer 0 for nothing.
        if (Math.max(this.#log(key).offsets[0] ?? 0, ...begun.map((commit) => commit.offset)) < (offset ?? -1)) {
          this.#say('unexpected-commit', `${what}, which nobody had committed`, [row]);
          continue;
        }
        const latest = Math.max(
          -1,
          ...same.map((commit) => (status[commit.row] === OK ? (complete[commit.row] as number) : Number.POSITIVE_INFINITY)),
        );
        const newer = begun.find(
          (commit) =>
            commit.offset > (offset ?? -1) &&
            status[commit.row] === OK &&
            (complete[commit.row] as number) < (invoke[row] as number) &&
            (invoke[commit.row] as number) > latest,
        );
        if (newer === undefined) continue;
        const message = `${what}, ${this.#teller.gap(newer.row, row)} offset ${newer.offset} had been`;
        this.#say('stale-commit', message, [newer.row, row]);
      }
    }
  }

  result(): CheckResult {
    const stats = {
      logs: this.#logs.size,
      sent: this.#sent,
      polled: this.#polled,
      breaches: this.#breaches.length,
      doubtful: this.#doubtful,
    };
    const doubt = `${this.#doubtful} acknowledged messages are in no answer, and polls of unknown outcome may have got them`;
    const open = this.#polled === 0 ? 'nobody polled a message' : this.#doubtful > 0 ? doubt : null;
    return conclude(this.#view, this.#breaches, stats, { warnings: this.#warnings, open: this.#meter.exhausted ?? open });
  }
}

/** Used instead of a row if the consumer itself asked for the position. */
const ASKED = -1;

interface Position {
  readonly offset: number;
  readonly row: number;
}

interface Consumer {
  /** The last offset that the consumer received, by key. */
  readonly last: Map<string, Position>;
  /** True if the service divides the logs among the consumers, and may reassign them at any time. */
  shared: boolean;
  /** Keys of a new assignment that the consumer has not polled yet. */
  moved: Set<string>;
}
