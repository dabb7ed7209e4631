/**
 * The invariants of causal order, from what nodes say that they have learnt. A node that has an item has everything that
 * the author had (`causal-order`), and shows it or something newer (`complete`).
 */
import { InvariantViolation, type NodeId } from '../../../base/core/index.ts';
import { type Broken, type HistoryObserver, Invariants, type World, type WorldEvent } from '../../../simulator/index.ts';
import type { Item, Learnt, Vector } from '../index.ts';

/** Items with the same key replace each other: the highest stamp wins. */
export interface Shown extends Item {
  readonly key: string;
  readonly stamp: number;
}

interface Made extends Shown {
  /** What its author had. */
  readonly after: Vector;
}

/** Plain data. `made` is by the name of the item, `shows` by node and key. */
export interface Known {
  had: { [node: NodeId]: Vector };
  made: { [item: string]: Made };
  shows: { [node: NodeId]: { [key: string]: Shown } };
}

const nameOf = (origin: number, number: number): string => `n${origin + 1}/${number}`;

/** Takes the next step of a node into `known`. Returns what it breaks, or null. */
function learn(known: Known, node: NodeId, { have, items }: Learnt<Shown>): Broken | null {
  const { had, made, shows } = known;
  const before = had[node];
  const none = have.map(() => 0);
  const shown = shows[node] ?? {};
  shows[node] = shown;
  for (const item of items) {
    // What was written just before a crash is first seen after the start. What it came after is unknown then.
    const name = nameOf(item.origin, item.number);
    made[name] ??= { ...item, after: before ?? none };
    if (before !== undefined && item.number <= (before[item.origin] as number))
      return { invariant: 'once', message: `n${node} learnt ${name} again` };
    if (item.stamp > (shown[item.key]?.stamp ?? 0)) shown[item.key] = item;
  }
  had[node] = have;
  for (const [origin, count] of have.entries())
    for (let number = ((before ?? none)[origin] as number) + 1; number <= count; number++) {
      const name = nameOf(origin, number);
      const item = made[name];
      if (item === undefined)
        return { invariant: 'complete', message: `n${node} says that it has ${name}, which no correct node has seen` };
      const { key, stamp, after } = item;
      const lacks = after.findIndex((least, author) => least > (have[author] as number));
      if (lacks >= 0)
        return {
          invariant: 'causal-order',
          message: `n${node} has ${name} without ${nameOf(lacks, after[lacks] as number)}, which came before it`,
        };
      if (stamp > (shown[key]?.stamp ?? 0))
        return { invariant: 'complete', message: `n${node} says that it has ${name}, and does not show it` };
    }
  return null;
}

/** In the end all nodes have the same. */
export function differing(world: World, core: readonly NodeId[]): string | null {
  const had = core.map((id) => `n${id} has ${(world.nodes[id - 1] as unknown as { readonly have: Vector }).have.join(' ')}`);
  const [first = ''] = had;
  const other = had.find((one) => one.replace(/^n\d+/, '') !== first.replace(/^n\d+/, ''));
  return other === undefined ? null : `${first}, and ${other}`;
}

export interface Telling {
  /** What a node told, in steps that can be judged one by one. `before`: what it had; undefined: it has started again. */
  steps(learnt: Learnt<Item>, before: Vector | undefined): readonly Learnt<Shown>[];
  /** Whether a node still shows after a crash what it has shown before. */
  readonly remembers: boolean;
}

function learnAll(known: Known, node: NodeId, steps: readonly Learnt<Shown>[]): Broken | null {
  for (const step of steps) {
    const broken = learn(known, node, step);
    if (broken !== null) return broken;
  }
  return null;
}

const nobody = (): Known => ({ had: {}, made: {}, shows: {} });

function crash({ had, shows }: Known, node: NodeId, { remembers }: Telling): void {
  delete had[node];
  if (!remembers) delete shows[node];
}

/** For simulated runs. */
export class CausalWatch extends Invariants {
  readonly #known = nobody();
  readonly #telling: Telling;

  constructor(telling: Telling) {
    super();
    this.#telling = telling;
  }

  override restarted(id: NodeId): void {
    crash(this.#known, id, this.#telling);
  }

  override indicated(id: NodeId, told: unknown): void {
    const broken = learnAll(this.#known, id, this.#telling.steps(told as Learnt<Item>, this.#known.had[id]));
    if (broken !== null) throw new InvariantViolation(broken.invariant, broken.message);
  }
}

interface Seen extends Known {
  readonly broken: Broken | null;
}

/** Says what is wrong with an answer, or null. */
export type Answers = (known: Known, event: WorldEvent & { readonly kind: 'reply' }) => string | null;

/** For the explorer. */
export class CausalObserver implements HistoryObserver<Seen> {
  readonly invariants = ['causal-order', 'complete', 'once', 'answers'] as const;
  readonly initial: Seen = { ...nobody(), broken: null };
  readonly #telling: Telling;
  readonly #answers: Answers;

  constructor(telling: Telling, answers: Answers = () => null) {
    this.#telling = telling;
    this.#answers = answers;
  }

  key(seen: Seen): string {
    return JSON.stringify(seen);
  }

  broken({ broken }: Seen): Broken | null {
    return broken;
  }

  observe(seen: Seen, event: WorldEvent): Seen {
    if (seen.broken !== null) return seen;
    if (event.kind === 'reply') {
      const message = this.#answers(seen, event);
      return message === null ? seen : { ...seen, broken: { invariant: 'answers', message } };
    }
    if (event.kind !== 'crash' && event.kind !== 'indication') return seen;
    const { node } = event;
    const known: Known = { had: { ...seen.had }, made: { ...seen.made }, shows: { ...seen.shows, [node]: { ...seen.shows[node] } } };
    if (event.kind === 'crash') crash(known, node, this.#telling);
    const steps = event.kind === 'crash' ? [] : this.#telling.steps(event.indication as Learnt<Item>, known.had[node]);
    return { ...known, broken: learnAll(known, node, steps) };
  }
}
