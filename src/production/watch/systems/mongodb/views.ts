/** Turns the status of the members of a MongoDB replica set into views. A position is the time of an oplog entry, in seconds. */
import { getOrCreate } from '../../../../base/core/index.ts';
import type { Answer, Link, Membership, NamedMember, ReportedFault, Silence, View } from '../../polling/view.ts';
import { datalessFields } from '../dataless.ts';
import { type Stall, withStall } from '../stall.ts';
import { listed } from '../words.ts';
import { WriterProgress } from './progress.ts';
import { type Hello, type MemberConfig, type MemberStatus, type MongoStatus, selfOf } from './status.ts';
import { delayMsOf, Progress, timeOf, unmetConcern } from './write-concern.ts';

/** An arbiter reports only its `hello`. So does a server that runs without its replica set, with the number of its clients' writes. */
export type MongoReport = { readonly node: string } & (
  | { readonly status: MongoStatus }
  | { readonly arbiter: Hello }
  | { readonly standalone: Hello; readonly writes: number }
);

const membershipOf = ({ arbiterOnly, votes }: MemberConfig): Membership => (arbiterOnly ? 'arbiter' : votes > 0 ? 'voter' : 'learner');
const configOf = ({ config }: MongoStatus, name: string | undefined): MemberConfig | undefined =>
  config.members.find(({ host }) => host === name);
const isUp = ({ health }: MemberStatus): boolean => health === 1;
const instanceOf = (node: string, { topologyVersion, me = node }: Hello): string => String(topologyVersion?.processId ?? me);

function membersOf(status: MongoStatus): readonly NamedMember[] {
  return status.set.members.flatMap((member) => {
    const config = configOf(status, member.name);
    return member.self === true || config === undefined
      ? []
      : [{ name: member.name, membership: membershipOf(config), live: isUp(member) }];
  });
}

/** A secondary that has caught up may have no sync source until the next write. It follows the primary all the same. */
function linkOf({ set }: MongoStatus, state: string): Link {
  const primary = set.members.find((member) => member.stateStr === 'PRIMARY' && isUp(member));
  const server = set.syncSourceHost || (primary?.name ?? null);
  if (state !== 'SECONDARY') return { server, state: 'down', reason: `is in the state ${state}` };
  if (primary === undefined && server === null) return { server, state: 'down', reason: 'sees no primary' };
  const source = set.members.find(({ name }) => name === server);
  if (source !== undefined && !isUp(source)) return { server, state: 'down', reason: `does not reach ${server}` };
  return { server, state: 'live', idleMs: Math.max(0, set.date.getTime() - (source?.lastHeartbeatRecv?.getTime() ?? 0)) };
}

/** A set of one member is not meant to fail over. */
function whyNoSuccessor(status: MongoStatus): string | null {
  const isElectable = (member: MemberStatus): boolean => {
    const { votes = 0, priority = 1 } = configOf(status, member.name) ?? {};
    return isUp(member) && member.stateStr === 'SECONDARY' && votes > 0 && priority > 0;
  };
  if (status.config.members.length === 1 || status.set.members.some(isElectable)) return null;
  return 'could not fail over: no running secondary has a vote and a priority above 0';
}

/** Where the default write concern is another, writes that ask for a majority may hang while the others go on. */
function primaryFields(status: MongoStatus, stuck: ReadonlySet<string>, isDeposed: boolean): Partial<Answer> {
  const { blocked = null, w = 1, refused = [] } = status.primary ?? {};
  if (isDeposed) return { heldBack: 'deposed', commit: { can: 'no', reason: 'has not learned of a newer term' } };
  const reason = blocked ?? unmetConcern(status, w, stuck);
  if (reason !== null) return { commit: { can: 'no', reason } };
  const lesser = unmetConcern(status, 'majority', stuck) ?? whyNoSuccessor(status);
  const doubt = `does not show whether it commits, because it refuses ${listed(refused)}`;
  return {
    commit: refused.length === 0 ? { can: 'yes' } : { can: 'unknown', reason: doubt },
    faults: lesser === null ? [] : [{ state: 'degraded', reason: lesser }],
  };
}

function secondaryFields(status: MongoStatus, state: string, config: MemberConfig | undefined): Partial<Answer> {
  const follows = linkOf(status, state);
  const delayMs = delayMsOf(config);
  const rollback: ReportedFault = { state: 'diverged', reason: 'rolls back writes that the primary does not have' };
  return {
    follows,
    receives: follows.state === 'live',
    faults: state === 'ROLLBACK' ? [rollback] : [],
    ...(delayMs === 0 ? {} : { delayMs }),
  };
}

function arbiterView(node: string, hello: Hello, cluster: string): Answer {
  const aliases = hello.me === undefined ? [] : [hello.me];
  const instance = instanceOf(node, hello);
  return { node, cluster, instance, aliases, ...datalessFields('arbiter') };
}

/** It takes any write that reaches it. That is a split brain once a client sends one. */
function standaloneView(
  { node, standalone, writes }: MongoReport & { readonly standalone: Hello; readonly writes: number },
  cluster?: string,
): View {
  if (cluster === undefined) return { node, silence: 'is no replica set, which `watch` needs', cause: 'watcher' };
  return {
    node,
    cluster,
    instance: instanceOf(node, standalone),
    role: 'primary',
    epoch: null,
    position: 0,
    heldBack: null,
    receives: true,
    commit: { can: 'no', reason: 'runs without its replica set' },
    committed: writes,
  };
}

const clusterOf = ({ hello, config }: MongoStatus): string => `${hello.setName} ${config.settings?.replicaSetId ?? ''}`.trim();

/** A newer term deposes a primary only within its own configuration. A member that was forced out of it elects by itself. */
function isDeposed(status: MongoStatus, all: readonly MongoStatus[]): boolean {
  const hostsOf = ({ config }: MongoStatus): string => config.members.map(({ host }) => host).join();
  return all.some(
    (other) => other.set.term > status.set.term && clusterOf(other) === clusterOf(status) && hostsOf(other) === hostsOf(status),
  );
}

export class MongoViews {
  readonly #progress = new Map<string, Progress>();
  readonly #stalls = new Map<string, WriterProgress>();
  /** The replica set that a member has last shown. */
  #cluster: string | undefined;

  /** Returns the views in the order of the reports. */
  of(reports: readonly (MongoReport | Silence)[], nowMs: number): readonly View[] {
    const statuses = reports.flatMap((report) => ('status' in report ? [report.status] : []));
    if (statuses[0] !== undefined) this.#cluster = clusterOf(statuses[0]);
    return reports.map((report): View => {
      if ('silence' in report) return report;
      const { node } = report;
      if ('standalone' in report) return standaloneView(report, this.#cluster);
      if ('arbiter' in report) {
        const peer = statuses.find(({ hello }) => hello.setName === report.arbiter.setName);
        return arbiterView(node, report.arbiter, peer === undefined ? String(report.arbiter.setName) : clusterOf(peer));
      }
      const { status } = report;
      const { name = node, stateStr: state = 'UNKNOWN' } = selfOf(status.set) ?? {};
      const config = configOf(status, name);
      const progress = (state === 'PRIMARY' ? this.#progress.get(node) : undefined) ?? new Progress();
      this.#progress.set(node, progress);
      const answer: Answer = {
        node,
        cluster: clusterOf(status),
        instance: instanceOf(node, status.hello),
        aliases: [name],
        role: state === 'PRIMARY' ? 'primary' : 'standby',
        membership: config === undefined ? 'voter' : membershipOf(config),
        epoch: status.set.term,
        position: Number(timeOf(status.set.optimes.appliedOpTime) >> 32n),
        history: { kind: 'consensus' },
        heldBack: null,
        receives: true,
        members: membersOf(status),
        ...(state === 'PRIMARY'
          ? primaryFields(status, progress.stuck(status, nowMs), isDeposed(status, statuses))
          : secondaryFields(status, state, config)),
      };
      return withStall(answer, this.#observeWrites(node, status, nowMs), 'see db.currentOp()');
    });
  }

  #observeWrites(node: string, { primary, set }: MongoStatus, nowMs: number): Stall {
    const detector = getOrCreate(this.#stalls, node, () => new WriterProgress());
    return detector.observe(primary?.slowWrites ?? [], timeOf(set.optimes.appliedOpTime), nowMs);
  }
}
