/**
 * The pure state machine alone, driven by a script. The inputs are events with the names that specifications of
 * Tendermint use (Quint, TLA+). The results are the machine's messages and state. Traces of other projects can be run
 * against it (README.md).
 */
import type { NodeId } from '../../base/core/index.ts';
import type { Block } from './block.ts';
import type { Proposed } from './round-log.ts';
import { Rounds, type Step } from './rounds.ts';
import type { Statement, VoteType } from './statement.ts';
import { firstSet, type PowerChange } from './validators.ts';

/** One output as text: `proposal r0 a vr-1`, `prevote r0 nil`, `timeout propose r0`, `decide r0 a`. */
export type Output = string;

const told = (value: string | null): string => value ?? 'nil';
const noBlock: Block = { height: 1, context: '', author: 0, commands: [], evidence: [] };

/**
 * Node 1 of `powers`. It counts only the votes that it is given, so its own votes must be given to it, too. `outputs`
 * holds all its messages. Values are any texts, and are valid unless they are in `invalid`. `proposers` names the
 * proposer of each round.
 */
export class ScriptedRounds extends Rounds {
  readonly outputs: Output[] = [];
  readonly invalid = new Set<string>();
  readonly #proposers: (round: number) => NodeId;
  #news = 0;

  constructor(powers: readonly PowerChange[], proposers: (round: number) => NodeId) {
    super(1);
    this.#proposers = proposers;
    this.resetRounds(1, firstSet(powers));
  }

  override proposer(round: number): NodeId {
    return this.#proposers(round);
  }

  // Events.

  /** Starts a height and forgets the one before. The round is -1 until `newRound`. */
  newHeight(height: number): void {
    this.resetRounds(height, this.validators);
  }

  /** Lines 11-21. Later rounds begin by themselves, after a time-out (line 65) or when f+1 validators are in them (line 55). */
  newRound(round: number): void {
    this.startRound(round);
    this.advance();
  }

  /** A proposal by the proposer of the round. */
  proposal(round: number, value: string, validRound = -1): void {
    const statement = this.#statement('proposal', round, value, this.proposer(round), validRound);
    const log = this.logFor(round);
    if (log.proposalOf(value) === null) log.propose({ statement, block: noBlock });
    this.advance();
  }

  /** A vote. A `value` of null is nil. The same vote counts once, even if it is given twice. */
  vote(type: VoteType, round: number, value: string | null, signer: NodeId): void {
    const log = this.logFor(round);
    const votes = log.votes(type);
    if (!votes.some((vote) => vote.signer === signer && vote.value === value))
      log.add(type, this.#statement(type, round, value, signer, -1));
    this.advance();
  }

  /** A time-out that an output asked for. A time-out of an earlier round or step has no effect. */
  timeout(kind: Step, round: number): void {
    this.timedOut(kind, round);
  }

  #statement(type: Statement['type'], round: number, value: string | null, signer: NodeId, validRound: number): Statement {
    return { type, height: this.height, round, value, validRound, signer, signature: null };
  }

  /** Returns the newest outputs and removes them. */
  take(): readonly Output[] {
    return this.outputs.splice(0);
  }

  /** The state as text, for example `h1 r0 prevote locked a@0 valid a@0`. */
  get state(): string {
    const step = this.decided ? 'decided' : this.roundStep;
    return `h${this.height} r${this.round} ${step} locked ${told(this.lockedValue)}@${this.lockedRound} valid ${told(this.validValue)}@${this.validRound}`;
  }

  // Outputs.

  protected override isValid({ value }: Statement): boolean {
    return value !== null && !this.invalid.has(value);
  }

  protected override propose(round: number, value: string | null, validRound: number): void {
    this.outputs.push(`proposal r${round} ${value ?? `new${++this.#news}`} vr${validRound}`);
  }

  protected override cast(type: VoteType, round: number, value: string | null): void {
    this.outputs.push(`${type} r${round} ${told(value)}`);
  }

  protected override schedule(kind: Step, round: number): void {
    this.outputs.push(`timeout ${kind} r${round}`);
  }

  protected override decide({ statement }: Proposed): void {
    this.outputs.push(`decide r${statement.round} ${told(statement.value)}`);
  }

  protected override polkaSeen(): void {}
  protected override roundStarted(): void {}
}
