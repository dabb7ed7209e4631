/**
 * A key-value store in several regions. Each region has all keys and serves reads and writes itself, also while it is cut
 * off. Regions apply writes in causal order. Of concurrent writes the one with the highest stamp of a hybrid clock wins
 * everywhere. A session that moves waits until its new region has what its token names.
 */
import { type Input, type NodeId, StateNode, type Value } from '../../base/core/index.ts';
import type { CausalMessage, Changes, Write } from './message.ts';
import {
  type Asker,
  type CausalConfig,
  type CausalNode,
  CausalOrder,
  type CausalOut,
  type CausalState,
  firstState,
  type Learnt,
} from './order.ts';
import { neededBy, type Session, type SessionToken, sessionOf } from './session.ts';
import { covers, merged, nothing, type Vector } from './vector.ts';

export interface StoreConfig extends CausalConfig {
  /** How long a request waits at a region that is behind. 0: it is refused at once. */
  readonly waitUs: number;
}

export const storeTimers: readonly string[] = ['exchange', 'wait'];

const WAIT = 1;
/** Further ones are refused. */
const MOST_WAITING = 1000;

interface StoreState {
  /** The newest write of each key. Names begin with a colon, so that no key is a property of all objects. */
  newest: { [key: string]: Write };
  /** The highest stamp so far. */
  stamp: number;
  waiting: (Asker & { readonly untilUs: number })[];
}

type Out = CausalOut<Write>;
type Operation = { readonly [name: string]: Value };

export class CausalStore
  extends StateNode<CausalState<Write, StoreState>, CausalMessage<Write>, Changes<Write>, Learnt<Write>>
  implements CausalNode<Write>
{
  readonly nodes: readonly NodeId[];
  readonly place: number;
  readonly config: StoreConfig;

  constructor(id: NodeId, nodes: readonly NodeId[], config: StoreConfig) {
    super(firstState(nodes.length, { newest: {}, stamp: 0, waiting: [] }));
    this.nodes = nodes;
    this.place = nodes.indexOf(id);
    this.config = config;
  }

  /** How many writes of each region have taken effect. */
  get have(): Vector {
    return this.state.have;
  }

  protected get order(): CausalOrder<Write> {
    return new CausalOrder(this.state, this);
  }

  step(input: Input<CausalMessage<Write>, Changes<Write>>, out: CausalOut<Write>): void {
    this.order.step(input, out);
  }

  request(asker: Asker, now: number, out: Out): void {
    const { waiting } = this.state.own;
    const { op, mode } = asker.request;
    const { key } = (op ?? {}) as Operation;
    if (typeof key !== 'string') return this.refuse(asker, 'LC_USAGE', `a key is a text, not ${JSON.stringify(key ?? null)}`, out);
    const session = sessionOf(op as Operation, this.nodes.length);
    if (typeof session === 'string') return this.refuse(asker, 'LC_USAGE', session, out);
    const behind = this.behind(session, mode === 'write');
    if (behind === null) return mode === 'write' ? this.write(asker, key, now, out) : this.read(asker, key, session.token, out);
    if (this.config.waitUs === 0 || waiting.length >= MOST_WAITING) return this.refuse(asker, 'LC_BEHIND', behind, out);
    waiting.push({ ...asker, untilUs: now + this.config.waitUs });
    out.timer(WAIT, (waiting[0] as StoreState['waiting'][number]).untilUs);
  }

  private refuse({ client, request: { id, session } }: Asker, code: string, value: string, out: Out): void {
    out.reply(client, { id, session, outcome: 'fail', code, value });
  }

  /** Says what the region lacks for a request, or null. */
  protected behind(session: Session, writes: boolean): string | null {
    const { have } = this.state;
    const needed = neededBy(session, writes);
    if (covers(have, needed)) return null;
    const other = needed.findIndex((count, region) => count > (have[region] as number));
    const [here, there] = [this.nodes[this.place], this.nodes[other]];
    return `region ${here} has ${have[other]} of the ${needed[other]} writes of region ${there} that this session needs: ask later, or in region ${there}`;
  }

  private read({ client, request: { id, session } }: Asker, key: string, { seen, wrote }: SessionToken, out: Out): void {
    const { have, own } = this.state;
    const token = { seen: merged(seen, have), wrote };
    out.reply(client, { id, session, outcome: 'ok', value: { value: own.newest[`:${key}`]?.value ?? null, token }, mode: 'stale' });
  }

  /** The stamp is the time in microseconds, or later if some known write has a later one. */
  private write(asker: Asker, key: string, now: number, out: Out): void {
    const { value = null } = asker.request.op as Operation;
    const regions = this.nodes.length;
    const least = Math.max(now, this.state.own.stamp + 1);
    // Each region has stamps of its own.
    const stamp = least + ((this.place - (least % regions) + regions) % regions);
    this.state.own.stamp = stamp;
    this.order.make({ origin: this.place, number: this.order.nextNumber, key, value, stamp }, asker, out);
  }

  answer({ client, request }: Asker, { number, stamp }: Write, out: Out): void {
    const { token } = sessionOf(request.op as Operation, this.nodes.length) as Session;
    const written = nothing(this.nodes.length).map((_, region) => (region === this.place ? number : 0));
    const value = { value: null, token: { seen: token.seen, wrote: merged(token.wrote, written) } };
    out.reply(client, { id: request.id, session: request.session, outcome: 'ok', value, revision: stamp });
  }

  apply(write: Write): void {
    const { own } = this.state;
    const name = `:${write.key}`;
    if (write.stamp > (own.newest[name]?.stamp ?? 0)) own.newest[name] = write;
    own.stamp = Math.max(own.stamp, write.stamp);
  }

  /** Keeps only the newest writes, because no region needs the values that they replaced. */
  kept(): readonly Write[] {
    return Object.values(this.state.own.newest);
  }

  /** Serves the requests that waited, and refuses those that waited too long. */
  progress(now: number, out: Out): void {
    const { own } = this.state;
    for (const { untilUs, ...asker } of own.waiting.splice(0)) {
      const { op, mode } = asker.request;
      const behind = this.behind(sessionOf(op as Operation, this.nodes.length) as Session, mode === 'write');
      if (behind === null) this.request(asker, now, out);
      else if (now >= untilUs) this.refuse(asker, 'LC_BEHIND', behind, out);
      else own.waiting.push({ untilUs: Math.min(untilUs, now + this.config.waitUs), ...asker });
    }
    out.timer(WAIT, own.waiting[0]?.untilUs ?? Number.POSITIVE_INFINITY);
  }
}
