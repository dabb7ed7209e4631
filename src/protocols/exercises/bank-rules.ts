/**
 * The rules of the bank exercise. They cannot read the learner's events, so they ask `balance` after each append. It must change
 * nothing, or apply its whole command. The commands that were applied make a ledger, which judges every answer.
 */
import { fail, type NodeId, type Request } from '../../base/core/index.ts';
import { type AnyNode, Invariants, type WatchedWorld } from '../../simulator/index.ts';
import {
  type Answered,
  accountsOf,
  type BankCommand,
  type BankMessage,
  type BankNode,
  type Batch,
  historyOf,
  LOG_NODE,
  type Query,
} from './bank-node.ts';

function changeOf(command: BankCommand, account: string): number {
  if (command.type === 'transfer') return command.amount * (Number(command.to === account) - Number(command.from === account));
  if (command.account !== account) return 0;
  return command.type === 'deposit' ? command.amount : -command.amount;
}

const inWords = (command: BankCommand): string =>
  `“${command.type} ${command.id} ${command.type === 'transfer' ? `${command.from} to ${command.to}` : command.account} ${command.amount}”`;

/** How often the tellers may call the log between two answers. One command may lose many races, as long as another wins each. */
const mostCalls = (openRequests: number): number => 40 + 10 * openRequests;

export class BankRules extends Invariants {
  readonly #world: WatchedWorld;
  readonly #firstAskedMs = new Map<string, number>();
  readonly #commands = new Map<string, BankCommand>();
  #openRequests = 0;
  #callsWithoutAnswer = 0;
  #log: BankNode | null = null;
  /** The appends so far, split by command. */
  #parts: Batch[] = [];
  #ledger: Batch[] = [];
  #checked = 0;

  constructor(world: WatchedWorld) {
    super();
    this.#world = world;
  }

  #balance(account: string, untilMs = Number.POSITIVE_INFINITY, ledger = this.#ledger): number {
    return ledger.reduce((sum, { atMs, command }) => sum + (atMs <= untilMs ? changeOf(command, account) : 0), 0);
  }

  override asked(_id: NodeId, { op }: Request): void {
    const asked = op as BankCommand | Query;
    this.#openRequests++;
    if (asked.type === 'balance' || this.#commands.has(asked.id)) return;
    this.#commands.set(asked.id, asked);
    this.#firstAskedMs.set(asked.id, Math.floor(this.#world.now / 1000));
  }

  override received(_id: NodeId, _from: NodeId, message: unknown): void {
    if ((message as BankMessage).type === 'answer' || ++this.#callsWithoutAnswer <= mostCalls(this.#openRequests)) return;
    const causes = "retry without reading again, spoil each other's attempts, or wait for a teller that has crashed";
    fail('no-answer', `the tellers have called the log ${this.#callsWithoutAnswer} times without one answer: they may ${causes}`);
  }

  override stepped(id: NodeId, node: AnyNode): void {
    if (id !== LOG_NODE) return;
    const log = node as unknown as BankNode;
    // A restart may have lost the last append.
    if (log !== this.#log) [this.#log, this.#parts, this.#ledger, this.#checked] = [log, [], [], 0];
    for (const part of log.batches.slice(this.#checked).flatMap((batch) => this.#splitByCommand(batch))) {
      this.#parts.push(part);
      this.#checkAppend(log, this.#parts);
    }
    this.#checked = log.batches.length;
  }

  /** A teller may also decide the commands of others. An event that names other commands than its teller's belongs to the first. */
  #splitByCommand({ atMs, command: own, events }: Batch): readonly Batch[] {
    const parts: { atMs: number; command: BankCommand; events: unknown[] }[] = [];
    for (const event of events) {
      const text = JSON.stringify(event);
      const last = parts.at(-1);
      const command = [own, ...this.#commands.values()].find(({ id }) => text.includes(JSON.stringify(id))) ?? last?.command ?? own;
      if (last?.command.id === command.id) last.events.push(event);
      else parts.push({ atMs, command, events: [event] });
    }
    return parts;
  }

  #checkAppend({ solution }: BankNode, batches: readonly Batch[]): void {
    const batch = batches.at(-1) as Batch;
    const { command, atMs } = batch;
    const accounts = accountsOf(batches).map((name) => {
      const before = this.#balance(name);
      return { name, before, after: before + changeOf(command, name), shown: solution.balance(historyOf(batches), name, atMs + 1) };
    });
    if (accounts.every(({ shown, before }) => shown === before)) return;
    const wrong = accounts.find(({ shown, after }) => shown !== after);
    if (wrong !== undefined) {
      const isHalf = command.type === 'transfer' && accounts.every(({ shown, before, after }) => shown === before || shown === after);
      if (isHalf)
        fail(
          'atomic-transfer',
          `the log holds half of ${inWords(command)}: ${wrong.name} still has ${wrong.shown}, and a crash now would leave it so`,
        );
      fail('balance', `after ${inWords(command)}, ${wrong.name} has ${wrong.shown}, and should have ${wrong.after}`);
    }
    const isRepeated = this.#isBooked(command);
    this.#ledger.push(batch);
    if (isRepeated) fail('exactly-once', `${inWords(command)} was booked twice`);
    for (const { name, after } of accounts) if (after < 0) fail('overdraft', `${inWords(command)} leaves ${name} with ${after}`);
  }

  #isBooked({ id }: BankCommand): boolean {
    return this.#ledger.some(({ command }) => command.id === id);
  }

  override indicated(id: NodeId, indication: unknown): void {
    const { asked, startMs, result } = indication as Answered;
    this.#openRequests--;
    this.#callsWithoutAnswer = 0;
    if (asked.type === 'balance') this.#checkPast(asked.account, asked.atMs, result);
    else if (result === 'refused') this.#checkRefusal(id, asked, startMs);
    else if (result !== 'done') fail('bad-answer', `\`handle\` must return 'done' or 'refused', not ${JSON.stringify(result)}`);
    else this.#checkBooked(id, asked);
  }

  #checkBooked(id: NodeId, asked: BankCommand): void {
    if (this.#isBooked(asked) || (asked.type === 'transfer' && asked.from === asked.to)) return;
    const appended = this.#parts.findLast(({ command }) => command.id === asked.id);
    const cause =
      appended === undefined
        ? 'the log has no event of it. Did its append fail, or did it look like a retry? `handle` must remember nothing outside the log'
        : `\`balance\` at ${appended.atMs + 1} ms shows no change by its events, which were appended at ${appended.atMs} ms`;
    fail('lost-command', `n${id} answered “done” to ${inWords(asked)}, but ${cause}`);
  }

  /**
   * A refusal is right if the money was short at some moment of the request, before any booking of the same command. A bank may
   * remember a refusal and repeat it, so for a command that was never booked the time counts from its first attempt.
   */
  #checkRefusal(id: NodeId, command: BankCommand, startMs: number): void {
    if (command.type === 'deposit') fail('wrong-refusal', `n${id} refused ${inWords(command)}, although a deposit overdraws nothing`);
    const payer = command.type === 'transfer' ? command.from : command.account;
    const booked = this.#ledger.findIndex((batch) => batch.command.id === command.id);
    const sinceMs = booked < 0 ? (this.#firstAskedMs.get(command.id) ?? startMs) : startMs;
    const first = this.#ledger.filter(({ atMs }) => atMs < sinceMs).length;
    for (let length = first; length <= (booked < 0 ? this.#ledger.length : booked); length++)
      if (this.#balance(payer, undefined, this.#ledger.slice(0, length)) < command.amount) return;
    fail(
      'wrong-refusal',
      `n${id} refused ${inWords(command)}, although ${booked < 0 ? `${payer} has ${this.#balance(payer)}` : 'it has been booked'}`,
    );
  }

  /** Also asks for the moments of all events, which a drawn time would rarely hit. */
  #checkPast(account: string, askedMs: number, answer: unknown): void {
    const { solution, batches } = this.#log as BankNode;
    for (const atMs of [askedMs, 0, ...batches.flatMap((batch) => [batch.atMs - 1, batch.atMs])]) {
      const shown = atMs === askedMs ? answer : solution.balance(historyOf(batches), account, atMs);
      const expected = this.#balance(account, atMs);
      if (shown !== expected)
        fail('past-balance', `the balance of ${account} at ${atMs} ms is given as ${String(shown)}, and was ${expected}`);
    }
  }
}
