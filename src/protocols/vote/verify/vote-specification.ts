/**
 * An abstract specification of the vote. There are n voters, and f of them are Byzantine and say anything to any node.
 * Any number of askers, honest or not, show any voter any set of answers that can be composed. A state therefore holds
 * only what honest voters have said: an answer of each, then a vote of each. The rest (networks, askers, Byzantine
 * answers) is a choice in each step.
 */
import { getOrCreate, LightconeError } from '../../../base/core/index.ts';
import type { ActionList, Model, Property, Successors } from '../../../simulator/index.ts';
import { type Electorate, expectedOf, quorumOf, type SignedAnswer, type Strategy, verdictOf } from '../index.ts';

const SILENT = 0;
const READY = 1;
const NOT_READY = 2;
const GO = 1;
const ABORT = 2;
const answerNames = ['silent', 'ready', 'not ready'] as const;
const voteNames = ['no vote', 'go', 'abort'] as const;

export class VoteSpecification implements Model {
  readonly name: string;
  /** The number of words: one answer and one vote for each honest voter. */
  readonly width: number;
  readonly properties: readonly Property[];
  readonly #electorate: Electorate;
  readonly #strategy: Strategy;
  readonly #honest: number;
  readonly #liars: number;
  readonly #decisive: number;
  /** For each number of answers from honest voters: whether the vote follows from them, as computed so far. */
  readonly #known = new Map<string, boolean>();

  /** More than f `liars` show why f is the limit. Another `quorum` than the protocol's shows why the quorum has its size. */
  constructor(voters: number, strategy: Strategy, liars = Math.floor((voters - 1) / 3), quorum?: number) {
    if (voters - liars < 1) throw new LightconeError('LC_USAGE', `${liars} liars among ${voters} voters leave no honest voter`, { liars });
    this.#electorate = { voters: Array.from({ length: voters }, (_, i) => i + 1), faults: Math.floor((voters - 1) / 3) };
    this.#strategy = strategy;
    this.#liars = liars;
    this.#honest = voters - liars;
    this.#decisive = quorum ?? quorumOf(this.#electorate);
    this.width = 2 * this.#honest;
    this.name = `vote, ${voters} voters, ${liars} of them liars, ${strategy}`;
    const certain = (state: Int32Array, verdict: number): boolean =>
      this.#count(state, this.#honest, verdict) + this.#liars >= this.#decisive;
    const needed = this.#strategy === 'majority_ready_or_abort' ? quorumOf(this.#electorate) : voters;
    this.properties = [
      { name: 'agreement', kind: 'always', holds: (state) => !(certain(state, GO) && certain(state, ABORT)) },
      { name: 'validity', kind: 'always', holds: (state) => !certain(state, GO) || this.#count(state, 0, READY) + this.#liars >= needed },
      { name: 'go', kind: 'sometimes', holds: (state) => certain(state, GO) },
      { name: 'abort', kind: 'sometimes', holds: (state) => certain(state, ABORT) },
      { name: 'split', kind: 'sometimes', holds: (state) => this.#isSplit(state) },
    ];
  }

  /** All honest voters have voted, but differently, because askers competed. */
  #isSplit(state: Int32Array): boolean {
    const votes = [SILENT, GO, ABORT].map((vote) => this.#count(state, this.#honest, vote));
    return votes[SILENT] === 0 && votes[GO] !== 0 && votes[ABORT] !== 0;
  }

  #count(state: Int32Array, from: number, what: number): number {
    let count = 0;
    for (let i = from; i < from + this.#honest; i++) if (state[i] === what) count++;
    return count;
  }

  init(out: Successors): void {
    out.copy(new Int32Array(this.width));
  }

  /** The code of an action is: (voter * 2 + step) * 4 + answer or vote. */
  actions(state: Int32Array, out: ActionList): void {
    const may = [false, this.#follows(state, 'go'), this.#follows(state, 'abort')];
    for (let voter = 0; voter < this.#honest; voter++) {
      if (state[voter] === SILENT) for (const says of [READY, NOT_READY]) out.push(voter * 8 + says);
      if (state[this.#honest + voter] === SILENT) for (const says of [GO, ABORT]) if (may[says] === true) out.push(voter * 8 + 4 + says);
    }
  }

  /**
   * Returns whether this vote follows from some set of genuine answers. Byzantine voters give any answer, and different
   * ones to different askers.
   */
  #follows(state: Int32Array, verdict: 'go' | 'abort'): boolean {
    const ready = this.#count(state, 0, READY);
    const refused = this.#count(state, 0, NOT_READY);
    const name = `${ready} ${refused} ${verdict}`;
    return getOrCreate(this.#known, name, () => this.#someSet(ready, refused, verdict));
  }

  #someSet(ready: number, refused: number, verdict: 'go' | 'abort'): boolean {
    for (let r = 0; r <= ready; r++) {
      for (let n = 0; n <= refused; n++) {
        for (let lie = 0; lie <= this.#liars; lie++) {
          for (let other = 0; other <= this.#liars - lie; other++) {
            const says = [...Array<'ready'>(r + lie).fill('ready'), ...Array<'not-ready'>(n + other).fill('not-ready')];
            const set = says.map((each, i): SignedAnswer => ({ voter: i + 1, says: each, signature: null }));
            if (verdictOf(this.#strategy, set, this.#electorate) === verdict) return true;
          }
        }
      }
    }
    return false;
  }

  next(state: Int32Array, action: number, out: Successors): void {
    const at = out.copy(state);
    out.words[at + (action >> 3) + ((action & 4) !== 0 ? this.#honest : 0)] = action & 3;
  }

  label(_state: Int32Array, action: number): string {
    const says = (action & 4) !== 0 ? voteNames[action & 3] : answerNames[action & 3];
    return `n${(action >> 3) + 1}: ${says}`;
  }

  actor(_state: Int32Array, action: number): number {
    return action >> 3;
  }

  render(state: Int32Array): string {
    const voters = Array.from({ length: this.#honest }, (_, i) => {
      const vote = voteNames[state[this.#honest + i] as number];
      return `n${i + 1} ${answerNames[state[i] as number]}, ${vote}`;
    });
    return `${voters.join('; ')}; ${expectedOf(this.#electorate)} answers can be counted on`;
  }
}
