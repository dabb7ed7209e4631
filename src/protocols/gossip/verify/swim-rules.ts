/** What must hold in every run of the membership protocol, and in every run of a small world. */
import { InvariantViolation, type NodeId } from '../../../base/core/index.ts';
import {
  type AnyNode,
  type Broken,
  type HistoryObserver,
  Invariants,
  type Reach,
  type WatchedWorld,
  type WorldEvent,
} from '../../../simulator/index.ts';
import { type Member, replaces, type Swim, type SwimIndication } from '../index.ts';

/** Clocks may differ in speed by a tenth each way. */
const SLOWEST = 0.8;

export class SwimRules extends Invariants {
  readonly #reach: Reach;
  readonly #world: WatchedWorld;
  readonly #leastUs: number;
  /** The newest incarnation that each member gave itself. */
  readonly #own = new Map<NodeId, number>();
  /** When each incarnation of a member was first suspected. */
  readonly #suspectedUs = new Map<string, number>();
  readonly #dead = new Set<string>();

  /** `leastUs`: the time that a suspect has at least. */
  constructor(reach: Reach, world: WatchedWorld, leastUs: number) {
    super();
    this.#reach = reach;
    this.#world = world;
    this.#leastUs = leastUs;
  }

  override stepped(id: NodeId, node: AnyNode): void {
    const { incarnation } = node as unknown as Swim;
    if (incarnation > (this.#own.get(id) ?? 0)) this.#own.set(id, incarnation);
  }

  override indicated(id: NodeId, indication: unknown): void {
    const { member } = indication as SwimIndication;
    const name = `${member.id}@${member.incarnation}`;
    if (member.incarnation > (this.#own.get(member.id) ?? 0))
      throw new InvariantViolation('own-word', `n${id} knows incarnation ${member.incarnation} of n${member.id}, which never had it`);
    if (member.status === 'suspect' && !this.#suspectedUs.has(name)) this.#suspectedUs.set(name, this.#world.now);
    if (member.status === 'alive' && this.#dead.has(`${member.id}@${member.incarnation - 1}`)) this.#reach('answered-back');
    if (member.status !== 'dead' || this.#dead.has(name)) return;
    this.#dead.add(name);
    const suspectedUs = this.#suspectedUs.get(name) ?? this.#world.now;
    if (this.#world.now - suspectedUs < this.#leastUs * SLOWEST)
      throw new InvariantViolation(
        'time-to-answer',
        `n${id} takes n${member.id} for dead ${this.#world.now - suspectedUs} us after the first suspicion`,
      );
  }
}

interface Views {
  /** By node and member: the newest that the node has said of it. */
  readonly known: { readonly [name: string]: Member };
  readonly broken: Broken | null;
}

/** A node never goes back to older news about a member. */
export class NewsObserver implements HistoryObserver<Views> {
  readonly invariants = ['only-newer-news', 'no-broken-invariant'] as const;
  readonly initial: Views = { known: {}, broken: null };

  key({ known, broken }: Views): string {
    const names = Object.keys(known).sort();
    return JSON.stringify([names.map((name) => [name, known[name]?.incarnation, known[name]?.status]), broken?.invariant ?? '']);
  }

  broken({ broken }: Views): Broken | null {
    return broken;
  }

  observe(views: Views, event: WorldEvent): Views {
    if (views.broken !== null) return views;
    if (event.kind === 'broken') return { ...views, broken: { invariant: 'no-broken-invariant', message: event.message } };
    if (event.kind === 'crash') {
      const known = Object.fromEntries(Object.entries(views.known).filter(([name]) => !name.startsWith(`${event.node}/`)));
      return { ...views, known };
    }
    if (event.kind !== 'indication') return views;
    const { member } = event.indication as SwimIndication;
    const name = `${event.node}/${member.id}`;
    const before = views.known[name];
    const known = { ...views.known, [name]: member };
    if (before === undefined || replaces(member, before)) return { ...views, known };
    const message = `n${event.node} says that n${member.id} is ${member.status} in ${member.incarnation}, after ${before.status} in ${before.incarnation}`;
    return { known, broken: { invariant: 'only-newer-news', message } };
  }
}
