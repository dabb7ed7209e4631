/**
 * Byzantine generals with oral messages, OM(m) (Lamport, Shostak, Pease 1982, section 3). With more than 3m generals and
 * at most m traitors, all loyal lieutenants obey the same order (IC1), and it is the commander's if the commander is
 * loyal (IC2). Each lieutenant relays what it heard to the generals that are not yet on its path, m times over. The
 * result is a tree of paths, decided by majorities from its leaves up. It takes m + 1 rounds and (n-1) + (n-1)(n-2) +
 * ... messages.
 */
import { type NodeId, type Protocol, type Schema, schema, type Value, type Writer } from '../../base/core/index.ts';
import {
  type Decided,
  fieldOf,
  type Game,
  type GameConfig,
  type GameMessage,
  GameNode,
  type GameOut,
  gameTimers,
  isCount,
  noRecord,
} from './game.ts';

/** The order if there is none, or no majority: retreat. */
export const RETREAT = 0;

export interface OralMessage extends GameMessage {
  /** The generals that have passed on the order, from the commander to the sender. */
  readonly path: readonly NodeId[];
  readonly order: number;
}

export interface OralConfig extends GameConfig {
  /** m: the number of traitors that the game tolerates. */
  readonly traitors: number;
}

export interface OralGame extends Game {
  readonly commander: NodeId;
  /** The commander's own order. Null on lieutenants. */
  readonly order: number | null;
  /** The first order that arrived by each path. */
  readonly said: Map<string, number>;
}

export const pathKey = (path: readonly NodeId[]): string => path.join('.');

export class OralGenerals extends GameNode<OralMessage, OralGame> {
  declare readonly config: OralConfig;

  constructor(id: NodeId, peers: readonly NodeId[], config: OralConfig) {
    super(id, peers, config);
  }

  protected opened(base: Game, op: Value): OralGame | null {
    const [commander, order] = [fieldOf(op, 'commander'), fieldOf(op, 'order')];
    if (fieldOf(op, 'f') !== 'attack' || !isCount(commander) || !this.peers.includes(commander)) return null;
    const isCommander = commander === this.id;
    if (isCommander && !isCount(order)) return null;
    return { ...base, commander, order: isCommander ? (order as number) : null, said: new Map() };
  }

  protected rounds(): number {
    return this.depth() + 1;
  }

  /** Decision: how many times an order is relayed. */
  depth(): number {
    return this.config.traitors;
  }

  /**
   * Decision: whether a path is valid. It begins with the commander, ends with its sender, names no general twice and
   * not the receiver, and is not too long.
   */
  isSound(game: OralGame, from: NodeId, path: readonly NodeId[]): boolean {
    if (path[0] !== game.commander || path.at(-1) !== from || path.length > this.depth() + 1) return false;
    return new Set(path).size === path.length && !path.includes(this.id) && path.every((id) => this.peers.includes(id));
  }

  /** Decision: only the first order that arrives by a path counts. */
  isNew(game: OralGame, path: readonly NodeId[]): boolean {
    return !game.said.has(pathKey(path));
  }

  /** Decision: an order is relayed if it was not yet relayed m times. */
  relays(path: readonly NodeId[]): boolean {
    return path.length <= this.depth();
  }

  /** Decision: the order that a silent general counts for. */
  whenSilent(): number {
    return RETREAT;
  }

  /** Decision: the order of more than half of them, or retreat if no order has that many. */
  majority(orders: readonly number[]): number {
    for (const order of orders) if (orders.filter((other) => other === order).length * 2 > orders.length) return order;
    return RETREAT;
  }

  protected begin(game: OralGame, out: GameOut<OralMessage>): void {
    if (game.order === null) return;
    for (const peer of this.others()) out.send(peer, { game: game.name, path: [this.id], order: game.order }, 0);
    if (this.config.roundUs === Number.POSITIVE_INFINITY) this.finish(game, out);
  }

  protected heard(game: OralGame, from: NodeId, { path, order }: OralMessage, out: GameOut<OralMessage>): void {
    if (!this.isSound(game, from, path)) return this.drop('not-sound');
    if (!this.inTime(game, path.length)) return this.drop('too-late');
    if (!this.isNew(game, path)) return this.drop('not-new');
    game.said.set(pathKey(path), order);
    if (!this.relays(path)) return this.#maybeAll(game, out);
    const longer = [...path, this.id];
    for (const peer of this.others(path)) out.send(peer, { game: game.name, path: longer, order }, 0);
    this.#maybeAll(game, out);
  }

  /** Where no deadline is set (Infinity), the game is over when every path has spoken. */
  #maybeAll(game: OralGame, out: GameOut<OralMessage>): void {
    if (this.config.roundUs === Number.POSITIVE_INFINITY && game.said.size === this.#paths()) this.finish(game, out);
  }

  /** Paths to one lieutenant. */
  #paths(): number {
    let [paths, all] = [1, 1];
    for (let k = 2; k <= this.depth() + 1; k++) {
      paths *= this.peers.length - k;
      all += paths;
    }
    return all;
  }

  protected decide(game: OralGame): Value {
    return game.order ?? this.#resolve(game, [game.commander]);
  }

  /** What the order that came by `path` was, by those who heard it (OM's recursion). */
  #resolve(game: OralGame, path: readonly NodeId[]): number {
    const own = game.said.get(pathKey(path)) ?? this.whenSilent();
    if (path.length > this.depth()) return own;
    return this.majority([own, ...this.others(path).map((peer) => this.#resolve(game, [...path, peer]))]);
  }

  protected messageSchema(): Schema<OralMessage> {
    return oralSchema;
  }

  protected copyGame(game: OralGame): OralGame {
    return { ...game, said: new Map(game.said) };
  }

  protected encodeGame(w: Writer, { commander, order, said }: OralGame): void {
    w.uint(commander);
    w.int(order ?? -1);
    w.uint(said.size);
    for (const path of [...said.keys()].sort()) {
      w.text(path);
      w.uint(said.get(path) as number);
    }
  }
}

const { uint, text, list, struct } = schema;
export const oralSchema: Schema<OralMessage> = struct<OralMessage>({ game: text, path: list(uint), order: uint });

export const oralProtocol: Protocol<OralConfig, OralMessage, object, Decided> = {
  name: 'oral-generals',
  create: (id, peers, config) => new OralGenerals(id, peers, config),
  message: oralSchema,
  record: noRecord,
  timers: gameTimers,
};

/** The number of messages of OM(m) among n generals if all send theirs: (n-1) + (n-1)(n-2) + ... (m + 1 terms). */
export function oralMessages(n: number, m: number): number {
  let [product, sum] = [1, 0];
  for (let k = 1; k <= m + 1; k++) {
    product *= n - k;
    sum += product;
  }
  return sum;
}
