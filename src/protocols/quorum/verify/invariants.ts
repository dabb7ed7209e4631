/** The rules of the store, checked while it runs and after the heal. */
import { InvariantViolation, type NodeId, type Reply, type Request } from '../../../base/core/index.ts';
import { type AnyNode, type Broken, type HistoryObserver, Invariants, type World, type WorldEvent } from '../../../simulator/index.ts';
import type { Quorum } from '../index.ts';
import { answered, asked, type Judged, missing, unjudged } from './judge.ts';

/** As many as an explored world has servers. */
const EXPLORED_COPIES = 3;

export class QuorumInvariants extends Invariants {
  readonly #copies: number;
  readonly #nodes = new Map<NodeId, Quorum>();
  readonly #judged = unjudged();

  constructor(copies: number) {
    super();
    this.#copies = copies;
  }

  override stepped(id: NodeId, node: AnyNode): void {
    this.#nodes.set(id, node as unknown as Quorum);
  }

  override asked(_id: NodeId, request: Request): void {
    asked(this.#judged, request, this.#copies);
  }

  override answered(_id: NodeId, _to: NodeId, reply: Reply): void {
    if (this.honest) refuse(answered(this.#judged, reply));
  }

  /** Whatever was acknowledged is on some server, or something that replaced it. */
  override finished(): void {
    // A liar's requests and state are not reported, so the writes that went through it are unknown.
    if (!this.honest) return;
    for (const [key, writes] of Object.entries(this.#judged.writes)) {
      const owed = Object.keys(writes.by).filter((value) => writes.by[value]?.acknowledged);
      const values = [...this.#nodes.values()].flatMap((node) => node.values(key) as readonly number[]);
      refuse(missing('no-lost-write', writes, owed.map(Number), values));
    }
  }
}

function refuse(broken: Broken | null): void {
  if (broken !== null) throw new InvariantViolation(broken.invariant, broken.message);
}

interface Seen {
  readonly judged: Judged;
  readonly broken: Broken | null;
}

/** The same for the explorer. */
export class QuorumObserver implements HistoryObserver<Seen> {
  readonly invariants = ['fresh-reads', 'concurrent-siblings'];
  readonly initial: Seen = { judged: unjudged(), broken: null };
  readonly requests = true;

  observe(seen: Seen, event: WorldEvent): Seen {
    if (seen.broken !== null || (event.kind !== 'request' && event.kind !== 'reply')) return seen;
    const judged = JSON.parse(JSON.stringify(seen.judged)) as Judged;
    if (event.kind === 'reply') return { judged, broken: answered(judged, event.reply) };
    asked(judged, event.request, EXPLORED_COPIES);
    return { judged, broken: null };
  }

  key({ judged, broken }: Seen): string {
    return JSON.stringify([judged.writes, Object.entries(judged.open).sort(), broken]);
  }

  broken({ broken }: Seen): Broken | null {
    return broken;
  }
}

/** The replicas of a key that are connected have the same values. */
export function differs(world: World, core: readonly NodeId[]): string | null {
  const nodes = core.map((id) => world.nodes[id - 1] as unknown as Quorum);
  for (const key of new Set(nodes.flatMap((node) => node.keys()))) {
    const copies = Math.max(...nodes.map((node) => node.copiesOf(key)));
    const homes = nodes.filter((node) => node.isHome(key, copies));
    const [first, ...others] = homes.map((node) => JSON.stringify([...node.values(key)].sort()));
    const other = others.find((values) => values !== first);
    if (other !== undefined) return `some replicas of key ${key} have ${first} and others ${other}`;
  }
  return null;
}
