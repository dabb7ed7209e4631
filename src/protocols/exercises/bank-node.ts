/**
 * A node of the bank exercise. n1 keeps the event log, and every node is a teller that runs the learner's `handle`. That is a
 * generator, which cannot be copied. So a teller keeps the log's answers, and runs it again from its start with each new one.
 */
import { type Effects, fail, type Input, type NodeId, type RequestInput, StateNode } from '../../base/core/index.ts';
import { copyData } from './exercise.ts';

/** What a customer asks of the bank. A retry has the same `id`. Amounts are positive whole numbers. */
export type BankCommand = { readonly id: string; readonly amount: number } & (
  | { readonly type: 'deposit' | 'withdraw'; readonly account: string }
  | { readonly type: 'transfer'; readonly from: string; readonly to: string }
);

type History<Event> = readonly { readonly atMs: number; readonly event: Event }[];

/** Call its methods with `yield*`, as you would with `await`. Other tellers go on meanwhile. */
interface EventLog<Event> {
  read(): Generator<unknown, History<Event>>;
  /** Appends all events in one step. With `expectedLength`, it appends none and returns false if the log has another length. */
  append(events: readonly Event[], expectedLength?: number): Generator<unknown, boolean>;
}

/** The functions of an event-sourced bank. `Event` is plain data. */
export interface BankSolution<Event> {
  /** Refuses a command only for lack of money. What it does may depend only on the command and on the log's answers. */
  handle(command: BankCommand, log: EventLog<Event>): Generator<unknown, 'done' | 'refused'>;
  /** The balance after all events up to and including `atMs`. An account starts at 0. */
  balance(history: History<Event>, account: string, atMs: number): number;
}

export type Query = { readonly type: 'balance'; readonly account: string; readonly atMs: number };
export type Batch = { readonly atMs: number; readonly command: BankCommand; readonly events: readonly unknown[] };
export type Answered = { readonly asked: BankCommand | Query; readonly startMs: number; readonly result: unknown };

type Call = { type: 'read' } | { type: 'append'; command: BankCommand; events: readonly unknown[]; expectedLength: number | null };
export type BankMessage = { task: string } & (Call | { type: 'answer'; value: History<unknown> | boolean });
type Task = { client: NodeId; id: number; session: number; asked: BankCommand | Query; startMs: number; answers: unknown[] };
type Out = Effects<BankMessage, Batch, Answered>;

export const LOG_NODE = 1;

export const historyOf = (batches: readonly Batch[]): History<unknown> =>
  batches.flatMap(({ atMs, events }) => events.map((event) => ({ atMs, event: copyData(event, 'an event') })));

export const accountsOf = (batches: readonly Batch[]): readonly string[] =>
  [...new Set(batches.flatMap(({ command }) => (command.type === 'transfer' ? [command.from, command.to] : [command.account])))].sort();

/** `unsent` holds the calls that no `yield*` has taken to the log. */
function logFor(command: BankCommand, unsent: Set<Call>): EventLog<unknown> {
  function* send<Answer>(call: Call): Generator<unknown, Answer> {
    const answer: Answer = yield call;
    // A loop or `.some` over the generator also resumes it, but without an answer.
    if (answer !== undefined) unsent.delete(call);
    return answer;
  }
  function prepare<Answer>(call: Call): Generator<unknown, Answer> {
    unsent.add(call);
    return send(call);
  }
  return {
    read: () => prepare({ type: 'read' }),
    append(events, expectedLength) {
      if (!Array.isArray(events)) fail('bad-argument', `\`append\` takes a list of events, not ${JSON.stringify(events)}`);
      return prepare({ type: 'append', command, events: copyData(events, 'an event'), expectedLength: expectedLength ?? null });
    },
  };
}

function* serve(solution: BankSolution<unknown>, asked: BankCommand | Query): Generator<unknown, unknown> {
  if (asked.type === 'balance') return solution.balance(yield { type: 'read' }, asked.account, asked.atMs);
  const unsent = new Set<Call>();
  try {
    return yield* solution.handle({ ...asked }, logFor(asked, unsent));
  } finally {
    // This also replaces the TypeError of code that took the generator for its result.
    for (const { type } of unsent) fail('bad-argument', `\`log.${type}\` does nothing without \`yield*\` before it`);
  }
}

export class BankNode extends StateNode<
  { batches: Batch[]; tasks: { [name: string]: Task }; saves: number },
  BankMessage,
  Batch,
  Answered
> {
  readonly id: NodeId;
  readonly solution: BankSolution<unknown>;

  constructor(id: NodeId, solution: BankSolution<unknown>) {
    super({ batches: [], tasks: {}, saves: 0 });
    this.id = id;
    this.solution = solution;
  }

  get batches(): readonly Batch[] {
    return this.state.batches;
  }

  step(input: Input<BankMessage, Batch>, out: Out): void {
    const { state } = this;
    const nowMs = Math.floor(input.now / 1000);
    if (input.kind === 'start') state.batches.push(...input.records);
    if (input.kind === 'request') this.begin(input, nowMs, out);
    if (input.kind !== 'message') return;
    const { message, from } = input;
    if (message.type === 'answer') {
      state.tasks[message.task]?.answers.push(message.value);
      this.resume(message.task, out);
    } else {
      const value = this.execute(message, nowMs, out);
      out.send(from, { type: 'answer', task: message.task, value }, state.saves);
    }
  }

  execute(call: Call, atMs: number, out: Out): History<unknown> | boolean {
    if (call.type === 'read') return historyOf(this.batches);
    const length = this.batches.reduce((sum, { events }) => sum + events.length, 0);
    if ((call.expectedLength ?? length) !== length) return false;
    const batch = { atMs, command: call.command, events: call.events };
    this.state.batches.push(batch);
    out.persist(++this.state.saves, batch);
    return true;
  }

  begin({ from, request: { id, session, op } }: RequestInput, startMs: number, out: Out): void {
    const name = `${from}/${id}/${startMs}`;
    const given = op as BankCommand | Query;
    const asked = given.type === 'balance' ? { ...given, atMs: Math.min(given.atMs, startMs - 1) } : { ...given, id: given.id || name };
    this.state.tasks[name] = { client: from, id, session, asked, startMs, answers: [] };
    this.resume(name, out);
  }

  resume(name: string, out: Out): void {
    const task = this.state.tasks[name];
    if (task === undefined) return;
    const { client, id, session, asked, startMs, answers } = task;
    const running = serve(this.solution, asked);
    let next = running.next();
    for (const answer of answers) next = running.next(copyData(answer, 'the log'));
    if (next.done === true) {
      delete this.state.tasks[name];
      out.indicate({ asked, startMs, result: next.value });
      out.reply(client, { id, session, outcome: 'ok', value: String(next.value) });
      return;
    }
    const call = next.value as Call | undefined;
    if (call?.type !== 'read' && call?.type !== 'append')
      fail('bad-argument', '`handle` must call the log with `yield*`, not with `yield`');
    out.send(LOG_NODE, { ...call, task: name }, 0);
  }
}
