/**
 * Checks the promises that synchronous games make to correct players. A player is faulty in a game if it is Byzantine,
 * restarted during the game, was never told of it, or missed an honest message before it decided (the papers assume
 * synchrony). If more players are faulty than the game tolerates, nothing is promised.
 */
import { getOrCreate, InvariantViolation, type NodeId, type Request, type Schema, type Value } from '../../../base/core/index.ts';
import { Invariants, type Reach, type WatchedWorld } from '../../../simulator/index.ts';
import type { Decided, GameMessage } from '../index.ts';

/** The known facts about one game. */
export interface Played {
  readonly name: string;
  readonly players: number;
  /** What each player was told. */
  readonly told: ReadonlyMap<NodeId, { readonly [name: string]: Value }>;
  readonly decided: ReadonlyMap<NodeId, Value>;
  readonly faultless: readonly NodeId[];
  /** The messages of each honest player, in order. A message to several receivers counts once. */
  readonly said: ReadonlyMap<NodeId, readonly unknown[]>;
  lies(id: NodeId): boolean;
}

export interface GamePromise {
  readonly message: Schema<unknown>;
  /** The number of faulty players that the game tolerates. */
  survives(players: number): number;
  /** `judge` asks what was said. */
  readonly listens?: boolean;
  /** A game is judged as soon as all who do not lie have decided, and not only when its time is over. */
  readonly judgesEarly?: boolean;
  /** The time in microseconds until every correct player has decided. */
  lastsUs(players: number): number;
  /** The broken invariant, and a sentence about it. */
  judge(game: Played, reach: Reach): readonly [string, string] | null;
}

interface Watched {
  readonly name: string;
  readonly players: number;
  readonly endUs: number;
  readonly told: Map<NodeId, { readonly [name: string]: Value }>;
  readonly decided: Map<NodeId, Value>;
  readonly faulty: Set<NodeId>;
  readonly said: Map<NodeId, unknown[]>;
  /**
   * Honest messages in flight, by receiver and sender. The sender matters, because a Byzantine node may send the same
   * message.
   */
  readonly underway: Map<NodeId, Map<NodeId, Set<unknown>>>;
}

export class GameWatch extends Invariants {
  readonly #reach: Reach;
  readonly #world: WatchedWorld;
  readonly #promise: GamePromise;
  readonly #games = new Map<string, Watched>();
  readonly #steppedAt = new Map<NodeId, number>();
  #nextEndUs = Number.POSITIVE_INFINITY;
  #checkedGames = 0;

  constructor(reach: Reach, world: WatchedWorld, promise: GamePromise) {
    super();
    this.#reach = reach;
    this.#world = world;
    this.#promise = promise;
  }

  override asked(id: NodeId, request: Request): void {
    const op = request.op as { readonly [name: string]: Value };
    const name = op.game as string;
    let game = this.#games.get(name);
    if (game === undefined) {
      const players = op.players as number;
      const endUs = this.#world.now + this.#promise.lastsUs(players);
      game = { name, players, endUs, told: new Map(), decided: new Map(), faulty: new Set(), said: new Map(), underway: new Map() };
      this.#games.set(name, game);
      this.#nextEndUs = Math.min(this.#nextEndUs, endUs);
    }
    game.told.set(id, op);
  }

  #render = (message: unknown): string => this.#promise.message.render(message);

  override sent(from: NodeId, to: NodeId, message: unknown): void {
    const game = this.#games.get((message as GameMessage).game);
    if (game === undefined) return;
    const speakers = getOrCreate(game.underway, to, () => new Map<NodeId, Set<unknown>>());
    speakers.set(from, (speakers.get(from) ?? new Set()).add(message));
    if (this.#promise.listens !== true) return;
    const said = game.said.get(from) ?? [];
    if (said.length === 0 || this.#render(said.at(-1)) !== this.#render(message)) said.push(message);
    game.said.set(from, said);
  }

  override received(id: NodeId, from: NodeId, message: unknown): void {
    const words = this.#games
      .get((message as GameMessage).game)
      ?.underway.get(id)
      ?.get(from);
    if (words === undefined || words.size === 0 || words.delete(message)) return;
    // Through bytes it is another object.
    const text = this.#render(message);
    for (const word of words)
      if (this.#render(word) === text) {
        words.delete(word);
        return;
      }
  }

  override restarted(id: NodeId): void {
    for (const game of this.#games.values()) game.faulty.add(id);
  }

  override indicated(id: NodeId, told: unknown): void {
    const { game: name, value } = told as Decided;
    const game = this.#games.get(name);
    if (game === undefined) return;
    if (game.decided.has(id) && !game.faulty.has(id)) throw new InvariantViolation('integrity', `n${id} decided game ${name} twice`);
    if (this.#unheard(game, id)) game.faulty.add(id);
    game.decided.set(id, value);
    this.#reach('decided');
    const liars =
      this.#promise.judgesEarly === true
        ? Array.from({ length: game.players }, (_, i) => i + 1).filter((each) => this.lies(each) && !game.decided.has(each))
        : [];
    if (game.decided.size + liars.length === game.players) this.#judge(game);
  }

  /** A message that was rewritten in flight never arrives as it was sent. That is the fault of its sender, not of its receiver. */
  #unheard = (game: Watched, id: NodeId): boolean =>
    [...(game.underway.get(id) ?? [])].some(([from, words]) => words.size > 0 && !this.lies(from));

  override stepped(id: NodeId): void {
    this.#steppedAt.set(id, this.#world.now);
    this.#end();
  }

  #end(): void {
    if (this.#world.now < this.#nextEndUs) return;
    this.#nextEndUs = Number.POSITIVE_INFINITY;
    for (const game of this.#games.values()) {
      if (game.endUs <= this.#world.now) this.#judge(game);
      else this.#nextEndUs = Math.min(this.#nextEndUs, game.endUs);
    }
  }

  override finished(): void {
    this.#end();
  }

  override uncheckedBecause(): string | null {
    return this.#checkedGames > 0 ? null : 'no game ended with few enough faulty players to be checked';
  }

  /** Returns whether a paused player has not reached the time of its decision. */
  #stoodStill = (game: Watched, id: NodeId): boolean =>
    (this.#steppedAt.get(id) ?? 0) < game.endUs - this.#promise.lastsUs(game.players) / 10;

  #judge(game: Watched): void {
    this.#games.delete(game.name);
    const { told, decided, faulty, players, name, said } = game;
    for (const id of told.keys())
      if (this.lies(id) || (!decided.has(id) && (this.#unheard(game, id) || this.#stoodStill(game, id)))) faulty.add(id);
    const faultless = [...told.keys()].filter((id) => !faulty.has(id)).sort((a, b) => a - b);
    if (players - faultless.length > this.#promise.survives(players)) return this.#reach('too-many-faulty');
    this.#checkedGames++;
    if (faultless.length < players) this.#reach('judged-with-faulty');
    const silent = faultless.find((id) => !decided.has(id));
    if (silent !== undefined)
      throw new InvariantViolation('termination', `n${silent} has not decided game ${name}, although nothing prevented it`);
    const broken = this.#promise.judge({ name, players, told, decided, faultless, said, lies: (id) => this.lies(id) }, this.#reach);
    if (broken !== null) throw new InvariantViolation(broken[0], `game ${name}: ${broken[1]}`);
  }
}

/** Returns a sentence about two correct players that decided differently. */
export function disagreement({ faultless, decided }: Played): string | null {
  const [first] = faultless;
  const other = faultless.find((id) => decided.get(id) !== decided.get(first as NodeId));
  return other === undefined ? null : `n${first} decided ${decided.get(first as NodeId)}, n${other} ${decided.get(other)}`;
}
