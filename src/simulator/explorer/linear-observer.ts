/**
 * Linearizability of small worlds. The history holds each client's request, which requests had been answered before it,
 * and its answer. After every answer some order of the requests must explain all answers (Herlihy and Wing 1990). A
 * request without an answer may have taken effect or not.
 */
import { equalValues, type StateMachine, type Value } from '../../base/core/index.ts';
import type { Broken, HistoryObserver, WorldEvent } from './world-options.ts';

interface Asked {
  readonly op: Value;
  /** The names of the requests that were answered before this one was asked. */
  readonly after: readonly string[];
  /** Absent: there is no answer yet. */
  readonly value?: Value;
}

interface ClientHistory {
  readonly asked: { readonly [name: string]: Asked };
  readonly broken: Broken | null;
}

export class LinearObserver implements HistoryObserver<ClientHistory> {
  readonly invariants = ['linearizability', 'no-broken-invariant'] as const;
  readonly initial: ClientHistory = { asked: {}, broken: null };
  readonly requests = true;
  readonly #machine: () => StateMachine;
  #acknowledged = false;
  #readAsked = false;
  #readAnswered = false;

  /** `machine`: the service as it would behave on one server. */
  constructor(machine: () => StateMachine) {
    this.#machine = machine;
  }

  key({ asked, broken }: ClientHistory): string {
    const names = Object.keys(asked).sort();
    return JSON.stringify([names.map((name) => [name, asked[name]?.after, asked[name]?.value]), broken?.invariant ?? '']);
  }

  broken({ broken }: ClientHistory): Broken | null {
    return broken;
  }

  hasAcknowledged(): boolean {
    return this.#acknowledged;
  }

  hasOnlyFailedReads(): boolean {
    return this.#readAsked && !this.#readAnswered;
  }

  observe(history: ClientHistory, event: WorldEvent): ClientHistory {
    if (history.broken !== null) return history;
    if (event.kind === 'broken') return { ...history, broken: { invariant: 'no-broken-invariant', message: event.message } };
    if (event.kind === 'request') {
      this.#readAsked ||= !isWrite(event.request.op);
      const after = Object.keys(history.asked)
        .filter((name) => history.asked[name]?.value !== undefined)
        .sort();
      return { ...history, asked: { ...history.asked, [nameOf(event.from, event.request)]: { op: event.request.op, after } } };
    }
    if (event.kind !== 'reply' || event.reply.outcome === 'info') return history;
    const name = nameOf(event.to, event.reply);
    const known = history.asked[name];
    if (known === undefined || known.value !== undefined) return history;
    if (event.reply.outcome === 'fail') {
      const { [name]: _refused, ...others } = history.asked;
      return { ...history, asked: others };
    }
    this.#acknowledged = true;
    this.#readAnswered ||= !isWrite(known.op);
    const asked = { ...history.asked, [name]: { ...known, value: isWrite(known.op) ? null : (event.reply.value ?? null) } };
    return { asked, broken: this.#explains(Object.values(asked), Object.keys(asked)) ? null : untrue(known.op, event.reply.value ?? null) };
  }

  /** Is there an order of the requests in which one server would have given all these answers? */
  #explains(asked: readonly Asked[], names: readonly string[]): boolean {
    const order = (done: ReadonlySet<string>, machine: StateMachine): boolean => {
      if (asked.every(({ value }, i) => value === undefined || done.has(names[i] as string))) return true;
      return asked.some(({ op, after, value }, i) => {
        const name = names[i] as string;
        if (done.has(name) || !after.every((other) => done.has(other))) return false;
        const next = machine.clone();
        const answer = next.apply(op);
        return (value === undefined || isWrite(op) || equalValues(answer, value)) && order(new Set([...done, name]), next);
      });
    };
    return order(new Set(), this.#machine());
  }
}

/** That it is done is all that the answer to a write says. */
const isWrite = (op: Value): boolean => (op as { readonly f?: Value } | null)?.f === 'write';

const nameOf = (client: number, { session, id }: { readonly session: number; readonly id: number }): string => `${client}.${session}.${id}`;

const untrue = (op: Value, value: Value): Broken => ({
  invariant: 'linearizability',
  message: `no order of the requests explains that ${JSON.stringify(op)} is answered ${JSON.stringify(value)}`,
});
