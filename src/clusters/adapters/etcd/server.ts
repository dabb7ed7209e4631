/**
 * An etcd cluster. Peers and clients reach each node through links. The advertised peer address is that of a link with
 * an unknown source, which the link identifies by the owner of the socket. Lightcone observes the nodes directly,
 * without links. A node that lost its disk returns as a new member, as etcd's manual demands; the old member would vote
 * twice.
 */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import type { Address } from '../../nemesis/index.ts';
import { knownNode } from '../known-node.ts';
import { hostPort, LinkBook, loopback } from '../link-book.ts';
import { always } from '../patience.ts';
import { allServe, logFileOf, waitUntil } from '../readiness.ts';
import { flagSetting, numberSetting } from '../settings.ts';
import type { ClientOptions, ObservedBelief, RunningSystem, StartContext, SystemClient } from '../system.ts';
import { versionOf } from '../version.ts';
import { beliefsOf, MemberNames } from './beliefs.ts';
import { etcdClient } from './client.ts';
import { Gateway } from './gateway.ts';
import { RaftLog } from './raft-log.ts';

const OBSERVE_MS = 1000;
/** Must be shorter than the time that the nemesis waits for a start. */
const REJOIN_MS = 25_000;

export interface Member {
  readonly name: string;
  readonly client: Address;
  readonly peer: Address;
  /** The address of the link by which other nodes reach this one. */
  readonly advertised: string;
}

/** A program that serves etcd's API. */
export interface Program {
  readonly system: string;
  readonly version: string;
  /** etcd itself logs its Raft state, and needs somebody else to replace a member that lost its disk. */
  readonly isEtcd: boolean;
  /** `rejoins`: the member has lost its disk at some time, so it must not found the cluster again. */
  command(member: Member, members: readonly Member[], directory: string, rejoins: boolean): { command: string; args: string[] };
}

/** An entry of etcd's member list. It has no name until the member has started. */
interface ListedMember {
  readonly ID: string;
  readonly name?: string;
  readonly peerURLs?: readonly string[];
}

class EtcdCluster implements RunningSystem {
  readonly version: string;
  readonly #context: StartContext;
  readonly #members: ReadonlyMap<string, Member>;
  readonly #book: LinkBook;
  readonly #names = new MemberNames();
  readonly #observers = new Map<string, Gateway>();
  readonly #logs: ReadonlyMap<string, RaftLog>;
  readonly #wiped = new Set<string>();
  readonly #replaced = new Set<string>();
  readonly #program: Program;

  constructor(context: StartContext, program: Program, members: readonly Member[]) {
    this.#context = context;
    this.#program = program;
    this.version = program.version;
    this.#members = new Map(members.map((member) => [member.name, member]));
    this.#logs = new Map(program.isEtcd ? members.map(({ name }) => [name, new RaftLog(logFileOf(context, name, program.system))]) : []);
    this.#book = new LinkBook(context.links);
    for (const { name, client } of members) this.#observers.set(name, new Gateway(client, always(OBSERVE_MS)));
  }

  async client(options: ClientOptions): Promise<SystemClient> {
    const address = await this.#book.address(options.name, options.node, this.#member(options.node).client);
    return etcdClient(address, options, this.#context.settings);
  }

  async startNode(node: string): Promise<void> {
    if (this.#wiped.has(node)) {
      if (this.#program.isEtcd) await this.#replaceMember(node);
      this.#replaced.add(node);
    }
    this.#wiped.delete(node);
    const directory = join(this.#context.directory, node);
    await mkdir(directory, { recursive: true });
    await this.#context.processes.spawn({
      owner: node,
      ...this.#program.command(this.#member(node), [...this.#members.values()], directory, this.#replaced.has(node)),
      cwd: directory,
      logFile: logFileOf(this.#context, node, this.#program.system),
    });
  }

  async ready(timeoutMs: number): Promise<void> {
    await allServe(this.#context, this.#program.system, timeoutMs, async (node) => {
      await this.#observer(node).range('ready');
      return true;
    });
    for (const node of this.#members.keys()) await this.beliefs(node);
  }

  async beliefs(node: string): Promise<readonly ObservedBelief[]> {
    return await beliefsOf(node, this.#observer(node), this.#names, this.#logs.get(node) ?? 'status');
  }

  async wipe(node: string): Promise<void> {
    await rm(join(this.#context.directory, node, 'data'), { recursive: true, force: true });
    this.#wiped.add(node);
  }

  async stop(): Promise<void> {
    for (const observer of this.#observers.values()) observer.close();
    await Promise.all([...this.#members.keys()].map((node) => this.#context.processes.stop(node, 2000)));
  }

  #member(node: string): Member {
    return knownNode(this.#program.system, this.#members, node);
  }

  #observer(node: string): Gateway {
    return this.#observers.get(this.#member(node).name) as Gateway;
  }

  /**
   * Through any other node that answers: removes the old member, and adds a new one of the same name. Each attempt starts from the member
   * list, because a request whose answer was lost may have worked, and etcd refuses a repeated addition as "unhealthy cluster".
   */
  async #replaceMember(node: string): Promise<void> {
    const { advertised } = this.#member(node);
    const others = [...this.#members.keys()].filter((other) => other !== node);
    let attempt = 0;
    const done = await waitUntil(
      async () => {
        const gateway = this.#observer(others[attempt++ % others.length] as string);
        const { members = [] } = (await gateway.call('cluster/member/list', {})) as { readonly members?: readonly ListedMember[] };
        const listed = members.find(({ peerURLs }) => peerURLs?.includes(advertised));
        if (listed !== undefined) {
          if (listed.name === undefined && listed.ID !== this.#names.idOf(node)) return true;
          await gateway.call('cluster/member/remove', { ID: listed.ID });
        }
        await gateway.call('cluster/member/add', { peerURLs: [advertised] });
        return true;
      },
      REJOIN_MS,
      this.#context.signal,
    );
    if (!done)
      throw new LightconeError('LC_ENVIRONMENT', `etcd: ${node} could not become a member again after its disk was lost`, { node });
    this.#names.forget(node);
  }
}

function etcdArguments(
  { settings }: StartContext,
  member: Member,
  members: readonly Member[],
  directory: string,
  state: 'new' | 'existing',
): string[] {
  const client = `http://${hostPort(member.client)}`;
  const peers = members.map(({ name, advertised }) => `${name}=${advertised}`);
  const options: { readonly [flag: string]: string } = {
    name: member.name,
    'data-dir': join(directory, 'data'),
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'listen-peer-urls': `http://${hostPort(member.peer)}`,
    'initial-advertise-peer-urls': member.advertised,
    'initial-cluster': peers.join(','),
    'initial-cluster-state': state,
    'heartbeat-interval': String(numberSetting(settings, 'heartbeatMs', 50)),
    'election-timeout': String(numberSetting(settings, 'electionTimeoutMs', 500)),
    'pre-vote': String(flagSetting(settings, 'preVote', false)),
    'quota-backend-bytes': String(numberSetting(settings, 'quotaBytes', 0)),
    logger: 'zap',
    'log-outputs': 'stderr',
  };
  return Object.entries(options).map(([flag, value]) => `--${flag}=${value}`);
}

export async function startEtcd(context: StartContext): Promise<RunningSystem> {
  const command = context.binary('etcd');
  return await startCluster(context, {
    system: 'etcd',
    version: await versionOf(command, ['--version'], /etcd Version: (\S+)/),
    isEtcd: true,
    command: (member, members, directory, rejoins) => ({
      command,
      args: etcdArguments(context, member, members, directory, rejoins ? 'existing' : 'new'),
    }),
  });
}

export async function startCluster(context: StartContext, program: Program): Promise<RunningSystem> {
  const members: Member[] = [];
  for (const name of context.nodes) {
    const client = loopback(await context.ports.take());
    const peer = loopback(await context.ports.take());
    const advertised = `http://${hostPort(await context.links.open({ from: '*', to: name, target: peer, service: 'peer' }))}`;
    members.push({ name, client, peer, advertised });
  }
  const cluster = new EtcdCluster(context, program, members);
  for (const node of context.nodes) await cluster.startNode(node);
  return cluster;
}
