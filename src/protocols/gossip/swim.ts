/**
 * Membership by gossip: SWIM (Das, Gupta, Motivala 2002) with Lifeguard (Dadgar, Phillips, Currey 2017). Each period a node
 * pings one other member. Without an answer it asks a few others to ping it, and then suspects it. A suspect that does not
 * answer back in time is dead. A node that is slow itself gives others more time.
 */
import { type Effects, type Input, type NodeId, type Request, StateNode, type Value } from '../../base/core/index.ts';
import { isPresent, type Member, replaces } from './member.ts';
import { magnitude, type News, type Told, tell, withNews } from './news.ts';
import { membersIn, type SwimMessage } from './swim-message.ts';

export interface SwimConfig {
  /** The members that are asked first. A node without any begins a group. */
  readonly seeds: readonly NodeId[];
  readonly tags: Value;
  /** The interval between pings. The time-out for the answer is half of it. */
  readonly periodUs: number;
  /** The interval between rounds of gossip, while there are updates to send. */
  readonly gossipUs: number;
  /** The interval between full exchanges with one other member. The first intervals are shorter. */
  readonly exchangeUs: number;
}

export const defaultSwimConfig: SwimConfig = { seeds: [], tags: null, periodUs: 1_000_000, gossipUs: 50_000, exchangeUs: 30_000_000 };

export type SwimIndication = { readonly kind: 'member'; readonly member: Member };

const PROBE = 0;
const ASK = 1;
const GOSSIP = 2;
const EXCHANGE = 3;
const SUSPICION = 4;
const RELAY = 5;
export const swimTimers: readonly string[] = ['probe', 'ask', 'gossip', 'exchange', 'suspicion', 'relay'];

/** Members that are told the news in a round. */
const FANOUT = 4;
/** Members that are asked to ping one that does not answer. */
const HELPERS = 3;
/**
 * The length of a confirmed suspicion in periods, in a group of fewer than ten members. An unconfirmed one lasts up to `MOST`
 * times as long.
 */
export const SUSPICION_PERIODS = 4;
const SUSPICION_MOST = 6;
/** In thousandths: ln(c + 1) / ln(3) for c confirmations (Lifeguard, 4). */
const SHORTER = [0, 631, 1000] as const;
const MOST_SLOWNESS = 8;
/** Nobody's clock is this far ahead: such an incarnation could never be contradicted. */
const MOST_AHEAD_MS = 3_600_000;
/** A dead member is told the news for this many periods: if it lives, it answers back. */
const DEAD_TOLD_PERIODS = 30;
/** Members that are gone are remembered, so that old news cannot bring them back and the sides of a partition meet again. */
const REMEMBERED_US = 86_400_000_000;
const MOST_REMEMBERED = 1000;

type Out = Effects<SwimMessage, never, SwimIndication>;

interface Probe {
  readonly number: number;
  readonly target: NodeId;
  answered: boolean;
  helpers: number;
  nacks: number;
}

export interface SwimState {
  self: Member;
  others: { [id: string]: Member };
  news: Told[];
  probe: Probe | null;
  /** The other members that are present, in the order in which they are pinged. */
  round: NodeId[];
  /** The other members that have died or left, oldest first. */
  gone: { readonly id: NodeId; readonly sinceUs: number }[];
  suspicions: { [id: string]: { readonly sinceUs: number; readonly by: readonly NodeId[] } };
  /** The indirect pings that this node makes for others. */
  relays: { readonly number: number; readonly asker: NodeId; readonly theirs: number; readonly dueUs: number }[];
  numbers: number;
  /** 0: healthy. More: this node was slow lately, and gives others that much more time. */
  slowness: number;
  probeDueUs: number;
  gossipedUs: number;
  exchanges: number;
  refused: number;
  /** The request to leave, which is answered once the others know. */
  leaving: { readonly client: NodeId; readonly request: Request } | null;
}

export class Swim extends StateNode<SwimState, SwimMessage, never, SwimIndication> {
  readonly id: NodeId;
  readonly config: SwimConfig;

  constructor(id: NodeId, config: SwimConfig) {
    super({
      self: { id, incarnation: 0, status: 'alive', tags: config.tags },
      others: {},
      news: [],
      probe: null,
      round: [],
      gone: [],
      suspicions: {},
      relays: [],
      numbers: 0,
      slowness: 0,
      probeDueUs: 0,
      gossipedUs: Number.MIN_SAFE_INTEGER,
      exchanges: 0,
      refused: 0,
      leaving: null,
    });
    this.id = id;
    this.config = config;
  }

  /** All members that are not known to have died or left, this one included, by id. */
  get members(): readonly Member[] {
    const { self, others, round } = this.state;
    return [self, ...round.map((id) => others[id] as Member)].sort((a, b) => a.id - b.id);
  }

  get incarnation(): number {
    return this.state.self.incarnation;
  }

  /** The number of messages that were dropped because they had an incarnation from the future. */
  get refused(): number {
    return this.state.refused;
  }

  /**
   * A dead member is listed for at most this long: until its turn comes here, and the longest suspicion has passed. The bound
   * grows with the group, and while this node is slow.
   */
  get staleUs(): number {
    return (this.size + 1) * this.pingUs + this.suspicionUs(0);
  }

  private get size(): number {
    return this.state.round.length + 1;
  }

  /** Between two pings. */
  private get pingUs(): number {
    return this.config.periodUs * (this.state.slowness + 1);
  }

  step(input: Input<SwimMessage, never>, out: Out): void {
    const { now } = input;
    if (input.kind === 'message') this.receive(input.from, input.message, now, out);
    else if (input.kind === 'timer') this.fired(input.timer, now, out);
    else if (input.kind === 'request') this.request(input.from, input.request, now, out);
    else if (input.kind === 'start') this.start(now, out);
    else if (input.kind === 'clock') this.clockSet(now, out);
  }

  private start(now: number, out: Out): void {
    const { state } = this;
    state.self = { ...state.self, incarnation: Math.max(1, Math.floor(now / 1000)) };
    this.spread({ member: state.self, by: 0 }, now, out);
    this.clockSet(now, out);
  }

  /** Times of before mean nothing any more. */
  private clockSet(now: number, out: Out): void {
    const { state } = this;
    state.probe = null;
    state.relays = [];
    state.gone = state.gone.map(({ id, sinceUs }) => ({ id, sinceUs: Math.min(sinceUs, now) }));
    state.gossipedUs = Number.MIN_SAFE_INTEGER;
    out.timer(GOSSIP, now);
    for (const [id, { by }] of Object.entries(state.suspicions)) state.suspicions[id] = { sinceUs: now, by };
    this.arm(now, out);
    this.nextProbe(now, out);
    this.exchange(now, out);
  }

  private fired(timer: number, now: number, out: Out): void {
    if (timer === PROBE) this.probe(now, out);
    else if (timer === ASK) this.askOthers(out);
    else if (timer === GOSSIP) this.gossip(now, out);
    else if (timer === EXCHANGE) this.exchange(now, out);
    else if (timer === SUSPICION) this.expire(now, out);
    else this.giveUpRelays(now, out);
  }

  // Pings.

  private probe(now: number, out: Out): void {
    const { state } = this;
    const { probe, probeDueUs } = state;
    if (this.stoodStill(now)) {
      // The answer of a suspect may wait unread: the time since the last ping does not count.
      const lostUs = now - probeDueUs + this.pingUs;
      this.slower(1);
      for (const [id, { sinceUs, by }] of Object.entries(state.suspicions))
        state.suspicions[id] = { sinceUs: Math.min(now, sinceUs + lostUs), by };
      this.arm(now, out);
    } else if (probe !== null && !probe.answered) {
      // Helpers answer in any case: a node that hears none of them is badly connected itself.
      this.slower(probe.helpers > 0 ? probe.helpers - probe.nacks : 1);
      const target = state.others[probe.target];
      if (target !== undefined && isPresent(target)) this.suspect(target, this.id, now, out);
    }
    const next = this.nextTarget();
    state.probe = next === null ? null : { number: ++state.numbers, target: next, answered: false, helpers: 0, nacks: 0 };
    if (next !== null) {
      // A suspect hears of it first, and can answer back.
      const suspected = state.others[next] as Member;
      const first = suspected.status === 'suspect' ? [{ member: suspected, by: this.id }] : [];
      this.send(next, { type: 'ping', number: state.numbers, news: first }, out);
      out.timer(ASK, now + Math.floor(this.pingUs / 2));
    }
    this.nextProbe(now, out);
  }

  private nextProbe(now: number, out: Out): void {
    this.state.probeDueUs = now + this.pingUs;
    out.timer(PROBE, this.state.probeDueUs);
  }

  private stoodStill(now: number): boolean {
    return now - this.state.probeDueUs > this.config.periodUs / 2;
  }

  /** Each member in turn. SWIM (4.3) shuffles after each round, which doubles the longest time between two pings of a member. */
  private nextTarget(): NodeId | null {
    const next = this.state.round.shift() ?? null;
    if (next !== null) this.state.round.push(next);
    return next;
  }

  private askOthers(out: Out): void {
    const { probe } = this.state;
    if (probe === null || probe.answered) return;
    const others = this.state.round.filter((id) => id !== probe.target);
    const helpers = someOf(others, HELPERS, out);
    probe.helpers = helpers.length;
    for (const id of helpers) this.send(id, { type: 'ask', number: probe.number, target: probe.target, news: [] }, out);
  }

  private relay(asker: NodeId, theirs: number, target: NodeId, now: number, out: Out): void {
    const { state } = this;
    const number = ++state.numbers;
    state.relays.push({ number, asker, theirs, dueUs: now + Math.floor(this.config.periodUs / 3) });
    this.send(target, { type: 'ping', number, news: [] }, out);
    out.timer(RELAY, (state.relays[0] as { readonly dueUs: number }).dueUs);
  }

  private giveUpRelays(now: number, out: Out): void {
    const { state } = this;
    for (const { asker, theirs, dueUs } of state.relays)
      if (dueUs <= now) this.send(asker, { type: 'nack', number: theirs, news: [] }, out);
    state.relays = state.relays.filter(({ dueUs }) => dueUs > now);
    out.timer(RELAY, state.relays[0]?.dueUs ?? Number.POSITIVE_INFINITY);
  }

  private acknowledged(number: number, out: Out): void {
    const { state } = this;
    if (state.probe?.number === number && !state.probe.answered) {
      state.probe.answered = true;
      this.slower(-1);
    }
    const relay = state.relays.find((each) => each.number === number);
    if (relay === undefined) return;
    state.relays = state.relays.filter((each) => each !== relay);
    this.send(relay.asker, { type: 'ack', number: relay.theirs, news: [] }, out);
  }

  private slower(by: number): void {
    this.state.slowness = Math.min(MOST_SLOWNESS, Math.max(0, this.state.slowness + by));
  }

  // Suspicions.

  /** Decision: a silent member is suspected first. It is declared dead only if it does not refute the suspicion. */
  protected suspect(member: Member, by: NodeId, now: number, out: Out): void {
    this.learn({ member: { ...member, status: 'suspect' }, by }, now, out);
  }

  /** Returns how long a suspicion lasts that `confirmed` other members share. */
  private suspicionUs(confirmed: number): number {
    const { size } = this;
    const least = Math.floor(SUSPICION_PERIODS * magnitude(size) * this.config.periodUs);
    // In a small group there is nobody who could confirm it.
    const shorter = size <= 3 ? 1000 : (SHORTER[Math.min(confirmed, SHORTER.length - 1)] as number);
    return least + Math.floor((least * (SUSPICION_MOST - 1) * (1000 - shorter)) / 1000);
  }

  private arm(now: number, out: Out): void {
    const ends = Object.values(this.state.suspicions).map(({ sinceUs, by }) => sinceUs + this.suspicionUs(by.length - 1));
    out.timer(SUSPICION, ends.length === 0 ? Number.POSITIVE_INFINITY : Math.max(now, Math.min(...ends)));
  }

  private expire(now: number, out: Out): void {
    // The ping that is overdue gives the suspects more time.
    if (this.stoodStill(now)) return;
    const { suspicions, others } = this.state;
    for (const [id, { sinceUs, by }] of Object.entries(suspicions)) {
      const member = others[id];
      if (member !== undefined && sinceUs + this.suspicionUs(by.length - 1) <= now)
        this.learn({ member: { ...member, status: 'dead' }, by: 0 }, now, out);
    }
    this.arm(now, out);
  }

  // News.

  private receive(from: NodeId, message: SwimMessage, now: number, out: Out): void {
    if (membersIn(message).some(({ incarnation }) => incarnation > now / 1000 + MOST_AHEAD_MS)) {
      this.state.refused++;
      return;
    }
    for (const news of message.news) this.learn(news, now, out);
    const sender = this.state.others[from];
    // A sender that is taken for dead has to know it, so that it can answer back.
    if (sender?.status === 'dead' && message.type === 'ping') out.send(from, { type: 'news', news: [{ member: sender, by: 0 }] }, 0);
    switch (message.type) {
      case 'ping':
        return this.send(from, { type: 'ack', number: message.number, news: [] }, out);
      case 'ack':
        return this.acknowledged(message.number, out);
      case 'ask':
        return this.relay(from, message.number, message.target, now, out);
      case 'nack':
        if (this.state.probe?.number === message.number) this.state.probe.nacks++;
        return;
      case 'state':
        for (const member of message.members) this.learn({ member: this.doubted(member), by: 0 }, now, out);
        if (message.answer) this.show(from, false, out);
    }
  }

  /** After a partition each side lists the other as dead. In such a list, the death of a member that is present here is only a suspicion. */
  private doubted(member: Member): Member {
    const known = this.state.others[member.id];
    return member.status === 'dead' && known !== undefined && isPresent(known) ? { ...member, status: 'suspect' } : member;
  }

  protected learn({ member, by }: News, now: number, out: Out): void {
    const { state } = this;
    if (member.id === this.id) return this.answerBack(member, now, out);
    const known = state.others[member.id];
    if (!this.believes(member, known)) return this.confirm(member, by, known, now, out);
    state.others[member.id] = member;
    if (isPresent(member) !== (known !== undefined && isPresent(known))) this.cameOrWent(member, now, out);
    delete state.suspicions[member.id];
    if (member.status === 'suspect') state.suspicions[member.id] = { sinceUs: now, by: [by] };
    this.arm(now, out);
    this.spread({ member, by }, now, out);
    if (known === undefined || known.status !== member.status || known.incarnation !== member.incarnation)
      out.indicate({ kind: 'member', member });
  }

  private cameOrWent(member: Member, now: number, out: Out): void {
    const { state } = this;
    if (isPresent(member)) {
      state.gone = state.gone.filter(({ id }) => id !== member.id);
      state.round.splice(out.choose(this.size), 0, member.id);
    } else {
      state.round = state.round.filter((id) => id !== member.id);
      state.gone.push({ id: member.id, sinceUs: now });
      this.forget(now);
    }
  }

  private forget(now: number): void {
    const { gone, others } = this.state;
    while (gone[0] !== undefined && (gone.length > MOST_REMEMBERED || now - gone[0].sinceUs > REMEMBERED_US)) {
      delete others[gone[0].id];
      gone.shift();
    }
  }

  /** Decision: only newer updates count. An update about an unknown member that is gone is ignored. */
  protected believes(member: Member, known: Member | undefined): boolean {
    return known === undefined ? isPresent(member) : replaces(member, known);
  }

  /** Others suspect the same: it need not last so long. */
  private confirm(member: Member, by: NodeId, known: Member | undefined, now: number, out: Out): void {
    const suspicion = this.state.suspicions[member.id];
    if (suspicion === undefined || member.status !== 'suspect' || member.incarnation !== known?.incarnation) return;
    if (by === 0 || suspicion.by.includes(by) || suspicion.by.length >= SHORTER.length) return;
    this.state.suspicions[member.id] = { ...suspicion, by: [...suspicion.by, by] };
    this.spread({ member: known, by }, now, out);
    this.arm(now, out);
  }

  /** Decision: a node refutes an update that calls it suspected or dead, or is outdated, with a newer incarnation. */
  protected answerBack(said: Member, now: number, out: Out): void {
    const { state } = this;
    const { self } = state;
    if (!replaces(said, self)) return;
    if (said.status === 'suspect') this.slower(1);
    state.self = { ...self, incarnation: said.incarnation + 1 };
    // It may have been cut off, and catches up like a newcomer.
    if (state.exchanges > 0) out.timer(EXCHANGE, now);
    state.exchanges = 0;
    this.spread({ member: state.self, by: 0 }, now, out);
  }

  /** Fresh news leave at once, unless there were some a moment ago. */
  private spread(news: News, now: number, out: Out): void {
    this.state.news = withNews(this.state.news, news);
    out.timer(GOSSIP, Math.max(now, this.state.gossipedUs + this.config.gossipUs));
  }

  private gossip(now: number, out: Out): void {
    const { state } = this;
    state.gossipedUs = now;
    const known = [...state.round, ...this.deadSince(now - DEAD_TOLD_PERIODS * this.config.periodUs)];
    for (const id of someOf(known, FANOUT, out)) if (state.news.length > 0) this.send(id, { type: 'news', news: [] }, out);
    if (state.round.length === 0) state.news = [];
    if (state.news.length > 0) out.timer(GOSSIP, now + this.config.gossipUs);
    const { leaving } = state;
    if (leaving !== null && !state.news.some(({ member }) => member.id === this.id)) {
      state.leaving = null;
      out.reply(leaving.client, { id: leaving.request.id, session: leaving.request.session, outcome: 'ok', value: null });
    }
  }

  /** Every message carries news, whatever else it says. */
  private send(to: NodeId, message: SwimMessage, out: Out): void {
    const { state } = this;
    const { told, left } = tell(state.news, this.size);
    // What goes to a dead member is probably lost.
    if (state.others[to]?.status !== 'dead') state.news = left;
    out.send(to, { ...message, news: [...message.news, ...told] }, 0);
  }

  /**
   * Everything is exchanged with one present member and one dead one: a group that was cut in two meets again. Seeds that
   * are not in the group are asked each time: two groups that never heard of each other have nothing else in common.
   */
  private exchange(now: number, out: Out): void {
    const { state, config } = this;
    this.forget(now);
    const missing = config.seeds.filter((seed) => seed !== this.id && !state.round.includes(seed));
    const asked = new Set([...someOf(state.round, 1, out), ...someOf(this.deadSince(now - REMEMBERED_US), 1, out), ...missing]);
    for (const to of asked) this.show(to, true, out);
    if (state.round.length > 0) state.exchanges++;
    out.timer(EXCHANGE, now + Math.min(config.exchangeUs, (config.periodUs / 4) * (1 << Math.min(state.exchanges, 12))));
  }

  private show(to: NodeId, answer: boolean, out: Out): void {
    out.send(to, { type: 'state', members: [this.state.self, ...Object.values(this.state.others)], answer, news: [] }, 0);
  }

  private deadSince(us: number): readonly NodeId[] {
    const { gone, others } = this.state;
    return gone.filter(({ id, sinceUs }) => sinceUs >= us && others[id]?.status === 'dead').map(({ id }) => id);
  }

  // The process that the node runs in.

  private request(client: NodeId, request: Request, now: number, out: Out): void {
    const { state } = this;
    const { id, session, op } = request;
    const { f, tags = null } = (op ?? {}) as { readonly f?: string; readonly tags?: Value };
    if (f === 'leave' || f === 'tags') {
      const { incarnation } = state.self;
      state.self = f === 'leave' ? { ...state.self, status: 'left' } : { ...state.self, incarnation: incarnation + 1, tags };
      this.spread({ member: state.self, by: 0 }, now, out);
    }
    if (f === 'leave') state.leaving = { client, request };
    else out.reply(client, { id, session, outcome: 'ok', value: this.members as unknown as Value });
  }
}

function someOf(members: readonly NodeId[], most: number, out: Out): readonly NodeId[] {
  const left = [...members];
  const taken: NodeId[] = [];
  while (taken.length < most && left.length > 0) taken.push(...left.splice(out.choose(left.length), 1));
  return taken;
}
