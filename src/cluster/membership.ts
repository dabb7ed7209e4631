/** A member of a group of processes that find each other by gossip, and notice who is gone (`protocols/gossip`). */
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { decodeValue, encodeValue, LightconeError, NodeHost, type NodeId, type Value } from '../core/index.ts';
import { copyValue } from '../core/internal.ts';
import { SystemClock } from '../host/index.ts';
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
} from '../protocols/gossip/index.ts';
import { addressText, isLoopback, nodeAt, parseAddress, reaches } from './address.ts';
import { type GroupMessage, groupMessages, namedIn } from './group-message.ts';
import { Links } from './links.ts';
import type { Refusal } from './packet.ts';
import { SharedMap, type SharedMapOptions } from './shared-map.ts';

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

/** With a copy of the tags, which the application may change. */
const shown = ({ id, status, tags }: Member): GroupMember => ({ address: addressText(id), status, tags: decodeValue(encodeValue(tags)) });

const LEAVE_MS = 2000;
/** The tags of all members travel in one message. */
const MOST_TAG_BYTES = 2000;

/** Returns a copy, which later changes of `tags` leave alone. @throws LC_VALUE, LC_USAGE */
export function checkedTags(tags: Value): Value {
  // Checked at the depth that they have in a request.
  const { tags: copy = copyValue(tags, 'tags') } = copyValue({ tags }, 'member') as { readonly tags?: Value };
  const bytes = encodeValue(copy).length;
  if (bytes <= MOST_TAG_BYTES) return copy;
  throw new LightconeError('LC_USAGE', `the tags have ${bytes} bytes: keep them within ${MOST_TAG_BYTES}, and put more into a map`, {
    bytes,
  });
}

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

export class Membership {
  readonly #host: Host;
  readonly #links: Links<GroupMessage>;
  readonly #maps = new Map<string, SharedMap>();
  #membersChanged = false;
  #requests = 0;
  #leaving: Promise<void> | null = null;
  #closed: Promise<void> | null = null;
  /** The requests that have no answer yet. That to leave has one when the others know. */
  readonly #open = new Set<number>();

  private constructor(links: Links<GroupMessage>, config: SwimConfig, onChange: JoinOptions['onChange']) {
    this.#links = links;
    this.#host = new NodeHost<SwimMessage, never, SwimIndication, Swim>(links.id, {
      create: () => new Swim(links.id, config),
      clock: new SystemClock(),
      seed: randomInt(2 ** 47),
      send: (to, message) => links.send(to, { type: 'member', message }),
      reply: (_to, { id }) => this.#open.delete(id),
      indicate: ({ member }) => {
        this.#tellMaps();
        // Outside of the step, so that a listener that throws does not end the member.
        if (onChange !== undefined) queueMicrotask(() => onChange(shown(member)));
      },
    });
  }

  /** Joins the group of the seeds, or starts one. @throws LC_USAGE, LC_ENVIRONMENT */
  static async join(options: JoinOptions = {}): Promise<Membership> {
    const { port = 0, group = 'lightcone', key, times, lossPercent = 0, onChange } = options;
    const tags = checkedTags(options.tags ?? null);
    const { host, seeds } = await addressesOf(options);
    let member: Membership | null = null;
    const links = await Links.open<GroupMessage>({
      ...{ host, port, schema: groupMessages, named: namedIn, group, key: key ?? null, lossPercent },
      receive: (from, message) => member?.receive(from, message),
    });
    try {
      member = new Membership(links, { ...defaultSwimConfig, ...times, seeds, tags }, onChange);
      member.#host.start();
      return member;
    } catch (error) {
      await links.close();
      throw error;
    }
  }

  private receive(from: NodeId, message: GroupMessage): void {
    if (message.type === 'member') this.#host.message(from, message.message);
    else this.#maps.get(message.name)?.receive(from, message.message);
  }

  /** Opens a shared map. Members share a map if they open it with the same name and lattice. @throws LC_USAGE, LC_FILE, LC_CLOSED */
  map(name: string, options: SharedMapOptions = {}): SharedMap {
    this.#assertOpen();
    if (typeof copyValue(name, 'name') !== 'string')
      throw new LightconeError('LC_USAGE', `the name of a map is a text, not ${JSON.stringify(name)}`, {});
    if (this.#maps.has(name)) throw new LightconeError('LC_USAGE', `the map ${JSON.stringify(name)} is open already`, { name });
    const links = {
      id: this.#links.id,
      send: (to: NodeId, message: SpreadingMessage) => this.#links.send(to, { type: 'map', name, message }),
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
      const replicas = this.#present.map(({ id }) => id);
      for (const map of this.#maps.values()) map.meet(replicas);
    });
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

  /** Announces new tags. @throws LC_VALUE, LC_USAGE, LC_CLOSED */
  setTags(tags: Value): void {
    this.#assertOpen();
    this.#ask({ f: 'tags', tags: checkedTags(tags) });
  }

  #assertOpen(): void {
    if (this.#closed !== null) throw new LightconeError('LC_CLOSED', 'this member has left its group: join it again', {});
  }

  #ask(op: Value): void {
    if (this.#closed !== null) return;
    this.#open.add(++this.#requests);
    this.#host.request(0, { id: this.#requests, session: 0, op, mode: 'admin' });
  }

  /** Tells the other members that this one leaves, and closes it. */
  leave(): Promise<void> {
    this.#leaving ??= this.#closed ?? this.#tellAndClose();
    return this.#leaving;
  }

  async #tellAndClose(): Promise<void> {
    this.#ask({ f: 'leave' });
    // A change of a map that was made just now may be known here alone.
    const isDone = (): boolean => this.#open.size === 0 && [...this.#maps.values()].every((map) => !map.isTelling);
    for (const endMs = performance.now() + LEAVE_MS; performance.now() < endMs; ) {
      await sleep(10);
      if (isDone()) break;
    }
    await this.close();
  }

  /** Closes this member without a message. The others detect it as failed. */
  close(): Promise<void> {
    this.#host.crash();
    for (const map of this.#maps.values()) map.close();
    this.#closed ??= this.#links.close();
    return this.#closed;
  }
}
