/** A member of a group of processes that find each other by gossip, and notice who is gone (`protocols/gossip`). */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  checkFields,
  copyValue,
  decodeValue,
  encodeValue,
  LightconeError,
  NodeHost,
  type NodeId,
  type OptionFields,
  type Value,
} from '../../base/core/index.ts';
import {
  defaultSwimConfig,
  isPresent,
  type Member,
  type SpreadingMessage,
  type Status,
  Swim,
  type SwimConfig,
  type SwimIndication,
  type SwimMessage,
} from '../../protocols/gossip/index.ts';
import { SystemClock } from '../real-time-host/index.ts';
import { addressText, isLoopback, nodeAt, parseAddress, reaches } from './address.ts';
import { type GroupMessage, groupMessages, namedIn } from './group-message.ts';
import { Links, type ProbeResult } from './links.ts';
import { NOT_OPEN } from './map-holders.ts';
import type { Refusal } from './packet.ts';
import { deadlineOf, isRefusal, POLL_MS, READY_MS, type ReadyOptions, seedsError } from './readiness.ts';
import { MAP_FIELDS, SharedMap, type SharedMapOptions } from './shared-map.ts';
import { checkedTags, withOffers } from './tags.ts';

export interface GroupMember {
  /** `HOST:PORT` */
  readonly address: string;
  readonly status: Status;
  /** The tags that the member announces. */
  readonly tags: Value;
}

export interface JoinOptions {
  /** Addresses of some members, as `HOST:PORT`. Without seeds, this process starts a new group. */
  readonly seeds?: readonly string[];
  /**
   * The address at which other members reach this process. The default is 127.0.0.1. Other than on loopback, members must share a
   * `key`.
   */
  readonly host?: string;
  /** The default is any free port. */
  readonly port?: number;
  /** The name of the group. Messages of other groups are refused. */
  readonly group?: string;
  readonly key?: string;
  /** The tags that this process announces, at most 2,000 bytes. */
  readonly tags?: Value;
  /** Replaces intervals of `defaultSwimConfig`. All members must use the same. */
  readonly times?: Partial<Pick<SwimConfig, 'periodUs' | 'gossipUs' | 'exchangeUs'>>;
  /** For tests: the percentage of outgoing messages that this process drops. */
  readonly lossPercent?: number;
  /** Called when another member joins, is suspected, dies, leaves, or changes its tags. */
  onChange?(member: GroupMember): void;
}

const JOIN_FIELDS: OptionFields<JoinOptions> = {
  seeds: { otherNames: ['peers'] },
  host: 'refuse',
  port: 'refuse',
  group: { otherNames: ['cluster'] },
  key: { otherNames: ['secret', 'password', 'token', 'sharedKey', 'sharedSecret', 'secretKey', 'encryptionKey', 'psk'] },
  tags: 'refuse',
  times: { fields: { periodUs: 'refuse', gossipUs: 'refuse', exchangeUs: 'refuse' } },
  lossPercent: 'refuse',
  onChange: 'refuse',
};

/** With a copy of the tags, which the application may change. */
const shown = ({ id, status, tags }: Member): GroupMember => ({ address: addressText(id), status, tags: decodeValue(encodeValue(tags)) });

const LEAVE_MS = 2000;
const TICK_MS = 10;
const PROBE_MS = 1000;

/** Resolves the own address and those of the seeds. @throws LC_USAGE, LC_ENVIRONMENT */
async function addressesOf({ seeds = [], host = '127.0.0.1', port = 0, key }: JoinOptions): Promise<{ host: string; seeds: NodeId[] }> {
  const refuse = (message: string): never => {
    throw new LightconeError('LC_USAGE', message, { host });
  };
  const own = await parseAddress(`${host}:${port === 0 ? 1 : port}`);
  if (!reaches(nodeAt(own), nodeAt(own))) refuse(`other members cannot send to ${host}: give the address at which they reach this machine`);
  if (key === '') refuse('the key is empty: give all members the same secret text');
  if (!isLoopback(own.host) && key === undefined) refuse(`members beyond this machine share a key: give one for ${host}`);
  const known = await Promise.all(seeds.map(async (seed) => nodeAt(await parseAddress(seed))));
  const far = known.findIndex((seed) => !reaches(nodeAt(own), seed));
  if (far >= 0) refuse(`${seeds[far]} cannot be reached from ${host}: give this member a host in the same network, and a key`);
  return { host: own.host, seeds: known };
}

type Host = NodeHost<SwimMessage, never, SwimIndication, Swim>;

/**
 * A member of a group of processes that find each other by gossip, detect failed members and share maps.
 *
 * @example
 * ```ts
 * import { Membership } from 'lightcone';
 *
 * const member = await Membership.join(); // the others pass { seeds: [member.address] }
 * const settings = member.map('settings');
 * await settings.set('theme', 'dark');
 * settings.get('theme'); // 'dark'
 * await member.leave();
 * ```
 */
export class Membership {
  readonly #host: Host;
  readonly #links: Links<GroupMessage>;
  readonly #maps = new Map<string, SharedMap>();
  #membersChanged = false;
  /** True while this member has seeds and has not heard of another member. */
  #awaitsSeeds: boolean;
  readonly #seeds: readonly NodeId[];
  /** Why each seed did not answer, when it was last probed. */
  readonly #probed = new Map<NodeId, ProbeResult>();
  #probedAtMs = Number.NEGATIVE_INFINITY;
  #callsReady = false;
  #requests = 0;
  #leaving: Promise<void> | null = null;
  #closed: Promise<void> | null = null;
  /** The requests that have no answer yet. That to leave has one when the others know. */
  readonly #open = new Set<number>();

  private constructor(links: Links<GroupMessage>, config: SwimConfig, onChange: JoinOptions['onChange']) {
    this.#links = links;
    this.#seeds = config.seeds.filter((seed) => seed !== links.id);
    this.#awaitsSeeds = this.#seeds.length > 0;
    this.#host = new NodeHost<SwimMessage, never, SwimIndication, Swim>(links.id, {
      create: () => new Swim(links.id, config),
      clock: new SystemClock(),
      seed: randomInt(2 ** 47),
      send: (to, message) => links.send(to, { type: 'member', message }),
      reply: (_to, { id }) => this.#open.delete(id),
      indicate: ({ member }) => {
        if (member.id !== links.id) this.#awaitsSeeds = false;
        this.#tellMaps();
        // Outside of the step, so that a listener that throws does not end the member.
        if (onChange !== undefined) queueMicrotask(() => onChange(shown(member)));
      },
    });
  }

  /** Joins the group of the seeds, or starts one. It does not wait for their answer: `ready` does. @throws LC_USAGE, LC_ENVIRONMENT */
  static async join(options: JoinOptions = {}): Promise<Membership> {
    checkFields('Membership.join', options, JOIN_FIELDS, { misplaced: { file: 'give it to each map, as in map(name, { file })' } });
    const { port = 0, group = 'lightcone', key, times, lossPercent = 0, onChange } = options;
    const tags = checkedTags(options.tags ?? null);
    const { host, seeds } = await addressesOf(options);
    let member: Membership | null = null;
    const links = await Links.open<GroupMessage>({
      host,
      port,
      schema: groupMessages,
      named: namedIn,
      group,
      key: key ?? null,
      lossPercent,
      receive: (from, message) => member?.receive(from, message),
    });
    try {
      member = new Membership(links, { ...defaultSwimConfig, ...times, seeds, tags }, onChange);
      member.#host.start();
      if (member.#awaitsSeeds) void member.#warnIfAlone();
      return member;
    } catch (error) {
      await links.close();
      throw error;
    }
  }

  private receive(from: NodeId, message: GroupMessage): void {
    if (message.type === 'member') return this.#host.message(from, message.message);
    const map = this.#maps.get(message.name);
    if (map !== undefined) map.receive(from, message.message);
    else if (message.message.type !== 'rumour') this.#links.send(from, { ...message, message: NOT_OPEN });
  }

  /**
   * Resolves once this member has heard from its group; without seeds, at once. After a rejection the member keeps trying.
   * @throws LC_DENIED if a seed has another key, group or version; LC_UNAVAILABLE if no seed answers in time; LC_CLOSED
   */
  async ready(options: ReadyOptions = {}): Promise<void> {
    const deadlineMs = deadlineOf(options);
    this.#callsReady = true;
    for (this.#assertOpen(); this.#awaitsSeeds; this.#assertOpen()) {
      if (performance.now() >= deadlineMs || this.#seeds.every((seed) => isRefusal(this.#probed.get(seed)))) throw this.#takeSeedsError();
      this.#probeSeeds();
      await sleep(POLL_MS);
    }
    this.#meetMaps();
  }

  /** The next call of `ready` probes again. */
  #takeSeedsError(): LightconeError {
    const error = seedsError(this.#seeds, this.#probed);
    this.#probed.clear();
    this.#probedAtMs = Number.NEGATIVE_INFINITY;
    return error;
  }

  #probeSeeds(): void {
    if (performance.now() - this.#probedAtMs < PROBE_MS) return;
    this.#probedAtMs = performance.now();
    for (const seed of this.#seeds)
      void this.#links.probe(seed, { type: 'map', name: '', message: NOT_OPEN }).then((result) => this.#probed.set(seed, result));
  }

  /** For programs that do not call `ready`. */
  async #warnIfAlone(): Promise<void> {
    const isAlone = (): boolean => this.#awaitsSeeds && !this.#callsReady && this.#closed === null;
    await sleep(READY_MS - PROBE_MS, undefined, { ref: false });
    if (!isAlone()) return;
    this.#probeSeeds();
    await sleep(PROBE_MS, undefined, { ref: false });
    if (!isAlone()) return;
    const { message, code } = this.#takeSeedsError();
    process.emitWarning(message, { code });
  }

  /** Opens a shared map. Members share a map if they open it with the same name and lattice. @throws LC_USAGE, LC_FILE, LC_CLOSED */
  map(name: string, options: SharedMapOptions = {}): SharedMap {
    checkFields('map', options, MAP_FIELDS);
    this.#assertOpen();
    if (typeof copyValue(name, 'name') !== 'string')
      throw new LightconeError('LC_USAGE', `the name of a map is a text, not ${JSON.stringify(name)}`, {});
    if (this.#maps.has(name)) throw new LightconeError('LC_USAGE', `the map ${JSON.stringify(name)} is open already`, { name });
    const links = {
      id: this.#links.id,
      send: (to: NodeId, message: SpreadingMessage) => this.#links.send(to, { type: 'map', name, message }),
      name,
      joined: (ready: ReadyOptions) => this.ready(ready),
    };
    const map = new SharedMap(links, options);
    this.#maps.set(name, map);
    this.#tellMaps();
    return map;
  }

  /** Many members may change at once. */
  #tellMaps(): void {
    if (this.#membersChanged) return;
    this.#membersChanged = true;
    setImmediate(() => {
      this.#membersChanged = false;
      this.#meetMaps();
    });
  }

  #meetMaps(): void {
    const replicas = this.#present.map(({ id }) => id);
    for (const map of this.#maps.values()) map.meet(replicas);
  }

  get #present(): readonly Member[] {
    return (this.#host.node?.members ?? []).filter(isPresent);
  }

  get address(): string {
    return addressText(this.#links.id);
  }

  /** All members that are not known to be gone, this one included. */
  get members(): readonly GroupMember[] {
    return this.#present.map(shown);
  }

  /** The tags that this process announces. */
  get tags(): Value {
    const self = this.#present.find(({ id }) => id === this.#links.id);
    return self === undefined ? null : shown(self).tags;
  }

  /** A member that has died is listed for at most this long, in milliseconds. Usually it is much less. */
  get staleMs(): number {
    return Math.ceil((this.#host.node?.staleUs ?? 0) / 1000);
  }

  /** The number of messages that were refused, by reason. */
  get refused(): ReadonlyMap<Refusal, number> {
    const early = this.#host.node?.refused ?? 0;
    return early === 0 ? this.#links.refused : new Map(this.#links.refused).set('from the future', early);
  }

  /** Announces new tags. The offers of a `Discovery` stay in their field `offers`. @throws LC_VALUE, LC_USAGE, LC_CLOSED */
  setTags(tags: Value): void {
    this.#assertOpen();
    this.#ask({ f: 'tags', tags: withOffers(this, checkedTags(tags)) });
  }

  #assertOpen(): void {
    if (this.#closed !== null) throw new LightconeError('LC_CLOSED', 'this member has left its group: join it again', {});
  }

  #ask(op: Value): void {
    if (this.#closed !== null) return;
    this.#open.add(++this.#requests);
    this.#host.request(0, { id: this.#requests, session: 0, op, mode: 'admin' });
  }

  /**
   * Hands the maps over to a member that stays, tells the others that this one leaves, and closes it. If a handover makes no progress
   * for two seconds, the process gets a warning, and `unconfirmedKeys` of the map lists what is missing.
   */
  leave(): Promise<void> {
    this.#leaving ??= this.#closed ?? this.#tellAndClose();
    return this.#leaving;
  }

  get #others(): readonly NodeId[] {
    return this.#present.map(({ id }) => id).filter((id) => id !== this.#links.id);
  }

  async #tellAndClose(): Promise<void> {
    // A member that has just joined hears from its seeds first.
    while (this.#handOver() && this.#awaitsSeeds) await sleep(TICK_MS);
    this.#ask({ f: 'leave' });
    const endMs = performance.now() + LEAVE_MS;
    const isTelling = (): boolean => this.#open.size > 0 || [...this.#maps.values()].some((map) => map.isTelling);
    do await sleep(TICK_MS);
    while ((this.#handOver() && this.#others.length > 0) || (isTelling() && performance.now() < endMs));
    // The last member of a group has nobody to hand over to.
    if (this.#awaitsSeeds || this.#others.length > 0) this.#warnOfUnconfirmed();
    await this.close();
  }

  /** Returns true while the handover of some map goes on. */
  #handOver(): boolean {
    const others = this.#others;
    return this.#closed === null && [...this.#maps.values()].filter((map) => map.handOver(others)).length > 0;
  }

  #warnOfUnconfirmed(): void {
    for (const [name, { unconfirmedKeys }] of this.#maps) {
      if (unconfirmedKeys.length === 0) continue;
      const problem = `no other member confirmed ${unconfirmedKeys.length} of the keys of the map ${JSON.stringify(name)} before this one left`;
      process.emitWarning(`${problem}: they are lost unless the map has a file (see unconfirmedKeys)`, { code: 'LC_ENVIRONMENT' });
    }
  }

  /** Closes this member without a message. The others detect it as failed. */
  close(): Promise<void> {
    this.#host.crash();
    for (const map of this.#maps.values()) map.close();
    this.#closed ??= this.#links.close();
    return this.#closed;
  }
}
