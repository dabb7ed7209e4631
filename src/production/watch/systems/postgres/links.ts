/**
 * Which PostgreSQL server streams from which. A standby names its source by an address, which may differ from the configured one
 * (DNS, NAT, a pooler). Then it is paired with a WAL sender of another server that has its name and its slot.
 */
import type { Link, NamedMember } from '../../polling/view.ts';
import { isUnread, type Receiver, type Sender, type Status } from './status.ts';

/** A server that answered, under the first of its addresses. */
export interface Reporter {
  readonly node: string;
  readonly addresses: readonly string[];
  readonly status: Status;
}

/** Clients of the replication protocol that are no servers. */
const TOOLS: readonly string[] = ['pg_basebackup', 'pg_receivewal', 'barman_receive_wal', 'barman_streaming_backup'];

const addressOf = (host: string | null, port: number | null): string => `${host?.includes(':') === true ? `[${host}]` : host}:${port}`;
export const isStandbySender = ({ isLogical, state, name }: Sender): boolean => !isLogical && state !== 'backup' && !TOOLS.includes(name);

function linkWithoutStream(status: Status): Link {
  const { receiver, source, restoresOnly } = status;
  const unread = status.unread?.find(({ name }) => name === 'receiver' || name === 'settings');
  if (unread !== undefined)
    return { server: null, state: 'unknown', reason: `does not show whether it replicates, because ${unread.reason}` };
  if (receiver !== null && receiver.status === null) return { server: null, state: 'unknown' };
  if (restoresOnly)
    return { server: null, state: 'unknown', reason: 'restores WAL from an archive, which does not show whether it is current' };
  return { server: source, state: 'down', reason: source === null ? 'follows nobody' : `does not stream from ${source}` };
}

export class Links {
  readonly #reporters: readonly Reporter[];
  readonly #silent: readonly string[];
  /** The WAL senders that no configured standby accounts for. */
  readonly #free: Map<Reporter, Sender[]>;
  readonly #links = new Map<Reporter, Link>();

  /** `silent`: the configured addresses without an answer. */
  constructor(reporters: readonly Reporter[], silent: readonly string[]) {
    this.#reporters = reporters;
    this.#silent = silent;
    this.#free = new Map(reporters.map((reporter) => [reporter, reporter.status.senders.filter(isStandbySender)]));
    const streaming = reporters.flatMap((reporter) =>
      reporter.status.receiver?.status === 'streaming' ? [[reporter, reporter.status.receiver] as const] : [],
    );
    // The middle of a cascade chooses first, because it cannot be paired with its own senders.
    const unpaired = streaming.filter(([standby, receiver]) => !this.#pairByAddress(standby, receiver));
    for (const [standby, receiver] of unpaired.sort(([a], [b]) => b.status.senders.length - a.status.senders.length))
      this.#pairBySender(standby, receiver);
  }

  /** The link of a standby. */
  of(standby: Reporter): Link {
    return this.#links.get(standby) ?? linkWithoutStream(standby.status);
  }

  /** The standbys of this server that are not configured. They cannot be told while a configured server hides its link. */
  unconfiguredAt(server: Reporter): readonly NamedMember[] {
    const isHidden =
      this.#silent.length > 0 ||
      this.#reporters.some(({ status }) => !status.seesStatistics || (status.isStandby && isUnread(status, 'receiver')));
    return isHidden
      ? []
      : (this.#free.get(server) ?? []).map(({ name, client }) => ({ name: `${name} at ${client ?? 'a local socket'}`, live: true }));
  }

  #peersOf(standby: Reporter): readonly Reporter[] {
    return this.#reporters.filter((other) => other !== standby && other.status.cluster === standby.status.cluster);
  }

  #live(standby: Reporter, server: string, { idleMs }: Receiver): void {
    this.#links.set(standby, { server, state: 'live', ...(idleMs === null ? {} : { idleMs }) });
  }

  #take(source: Reporter, fits: (sender: Sender) => boolean): boolean {
    const free = this.#free.get(source) ?? [];
    const index = free.findIndex(fits);
    if (index >= 0) free.splice(index, 1);
    return index >= 0;
  }

  #pairByAddress(standby: Reporter, receiver: Receiver): boolean {
    const address = addressOf(receiver.host, receiver.port);
    const source = this.#peersOf(standby).find(({ addresses }) => addresses.includes(address));
    if (source === undefined && !this.#silent.includes(address)) return false;
    const hasSlot = ({ slot }: Sender): boolean => slot === receiver.slot;
    if (
      source === undefined ||
      isUnread(source.status, 'senders') ||
      this.#take(source, (sender) => hasSlot(sender) && sender.name === receiver.name) ||
      this.#take(source, hasSlot)
    )
      this.#live(standby, address, receiver);
    else this.#links.set(standby, { server: address, state: 'down', reason: `waits on a connection that ${source.node} no longer has` });
    return true;
  }

  #pairBySender(standby: Reporter, receiver: Receiver): void {
    const address = addressOf(receiver.host, receiver.port);
    const rank = ({ status }: Reporter): number => 2 * Number(addressOf(status.host, status.port) === address) + Number(!status.isStandby);
    const source = this.#peersOf(standby)
      .filter(({ status }) => (status.timeline ?? Number.POSITIVE_INFINITY) >= (standby.status.timeline ?? 0))
      .sort((a, b) => rank(b) - rank(a))
      .find((peer) => this.#take(peer, ({ slot, name }) => slot === receiver.slot && name === receiver.name));
    this.#live(standby, source?.node ?? address, receiver);
  }
}
