/**
 * Links without a proxy. Each node has a Linux network namespace, and the kernel's filter (nftables) decides about
 * packets between them. Lightcone itself must run in its own network (`namespaceCommand`; root is not needed), so the
 * machine's network is never changed and nothing is left behind. A cut drops packets. A one-way cut therefore also stops
 * the acknowledgements for data in the other direction. Delay would need netem, which not every kernel has, so it is not
 * supported.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { createSocket, type Socket } from 'node:dgram';
import { EventEmitter, once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import {
  type Address,
  CONDITION_FIELDS,
  LINK_FIELDS,
  type LinkCondition,
  type LinkFaultKind,
  type Links,
  type ManagedProcess,
  type OpenLink,
  type Processes,
  type SpawnOptions,
} from './contract.ts';
import { nodeOfOwner, userIds } from './managed-processes.ts';
import type { AgentOrder, AgentReport } from './namespace-agent.ts';
import {
  type AddressLink,
  CLIENT_ADDRESS,
  hostCommands,
  hostRules,
  nodeAddress,
  type ObservedPort,
  PROBE_PORT,
} from './namespace-rules.ts';
import { feed, programPath } from './program.ts';
import { siblingModule } from './sibling-module.ts';

/** This variable is set in a process that runs in its own network. */
const INSIDE_VARIABLE = 'LIGHTCONE_NAMESPACE';
/** A probe is a datagram. It is repeated until it is received, so that loss alone does not look like a cut. */
const RESEND_MS = 20;

/** True if `namespaceCommand` started this process. */
export const insideNamespace = (): boolean => process.env[INSIDE_VARIABLE] !== undefined;

/** The command line that runs a command in its own network, with the permission to create further networks. */
export function namespaceCommand(
  command: string,
  args: readonly string[],
): { command: string; args: string[]; env: { [name: string]: string } } {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user'];
  return {
    command: programPath('unshare') ?? 'unshare',
    args: [...user, '--net', '--mount', '--propagation', 'private', '--', command, ...args],
    env: { [INSIDE_VARIABLE]: '1' },
  };
}

/** The required programs, and the packages that contain them. */
const packages = { unshare: 'util-linux', nsenter: 'util-linux', setpriv: 'util-linux', ip: 'iproute2', nft: 'nftables' } as const;

/** null if this machine supports namespaces, otherwise the reason as a clause. */
export function whyNoNamespaces(): string | null {
  if (process.platform !== 'linux') return `network namespaces need Linux; this is ${process.platform}`;
  const lacking = Object.entries(packages).find(([name]) => programPath(name) === null);
  if (lacking !== undefined) return `${lacking[0]} is not installed (package ${lacking[1]})`;
  const { command, args } = namespaceCommand(programPath('nft') as string, ['list', 'tables']);
  const tried = spawnSync(command, args, { encoding: 'utf8', timeout: 5000 });
  return tried.status === 0 ? null : `this user may not create network namespaces: ${tried.stderr.trim().split('\n')[0] ?? ''}`;
}

export interface NamespaceOptions {
  /** At most 200 nodes. */
  readonly nodes: readonly string[];
  readonly processes: Processes;
}

const NAMESPACE_FIELDS: OptionFields<NamespaceOptions> = { nodes: 'refuse', processes: 'refuse' };

/** Nodes must be started through `processes`, which puts each process into the network of its node. */
export interface NamespaceNetwork {
  readonly links: Links;
  readonly processes: Processes;
}

/** The connection to a `namespace-agent`. */
class Agent {
  readonly index: number;
  readonly child: ChildProcess;
  readonly gone: Promise<void>;
  /** `#entered` resolves when the agent is in its own network, `#ready` when it has set that network up. */
  readonly #entered: Promise<unknown>;
  readonly #ready: Promise<unknown>;

  constructor(index: number, heard: (token: string) => void, listening: (port: number) => void) {
    this.index = index;
    const script = fileURLToPath(siblingModule('namespace-agent'));
    const args = ['--net', '--', process.execPath, script];
    this.child = spawn(programPath('unshare') ?? 'unshare', args, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.child.stdin?.on('error', () => {});
    this.gone = new Promise((resolve) => {
      this.child.once('close', () => resolve());
    });
    const steps = new EventEmitter().on('error', () => {});
    this.#entered = once(steps, 'entered');
    this.#ready = once(steps, 'ready');
    for (const step of [this.#entered, this.#ready]) step.catch(() => {});
    const failed = (why: string): void => {
      steps.emit('error', new LightconeError('LC_ENVIRONMENT', `the network of node ${index + 1} cannot be made: ${why}`));
    };
    this.child.once('error', (error) => failed(error.message));
    void this.gone.then(() => failed('its holder has ended'));
    createInterface({ input: this.child.stdout as NodeJS.ReadableStream }).on('line', (line) => {
      const report = JSON.parse(line) as AgentReport;
      if ('heard' in report) heard(report.heard);
      else if ('listening' in report) listening(report.listening);
      else if ('failed' in report) failed(report.failed);
      else steps.emit(report.step);
    });
  }

  order(order: AgentOrder): void {
    this.child.stdin?.write(`${JSON.stringify(order)}\n`);
  }

  async configure(): Promise<void> {
    await this.#entered;
    await feed('ip', ['-batch', '-'], hostCommands(this.index, this.child.pid as number));
    this.order({ do: 'configure', index: this.index });
    await this.#ready;
  }

  end(): void {
    this.child.stdin?.end();
  }
}

/** Faults that packet filters do not support. */
export const namespaceLacks: readonly LinkFaultKind[] = ['delay', 'bandwidth', 'half-open', 'slow-close', 'reset'];

class NamespaceLinks implements Links {
  readonly lacks = namespaceLacks;
  readonly oneAddress = true;
  readonly #agents: ReadonlyMap<string, Agent>;
  readonly #socket: Socket = createSocket('udp4');
  readonly #conditions = new Map<string, { readonly from: string; readonly to: string; readonly condition: LinkCondition }>();
  readonly #observed: ObservedPort[] = [];
  readonly #waiting = new Map<string, () => void>();
  #nextToken = 0;
  #applied: Promise<void> = Promise.resolve();
  /** A transaction that has not started yet. Further changes are added to it. */
  #next: Promise<void> | null = null;

  constructor(nodes: readonly string[]) {
    const heard = (token: string): void => this.#waiting.get(token)?.();
    const listening = (index: number, port: number): void => {
      this.#observe({ index, port, protocol: 'tcp' }).catch(() => {});
    };
    this.#agents = new Map(nodes.map((node, index) => [node, new Agent(index, heard, (port) => listening(index, port))]));
    this.#socket.on('message', (token) => heard(token.toString('latin1')));
    this.#socket.on('error', () => {});
  }

  async start(): Promise<void> {
    await feed('ip', ['link', 'set', 'lo', 'up']);
    writeFileSync('/proc/sys/net/ipv4/ip_forward', '1');
    writeFileSync('/proc/sys/net/ipv4/conf/all/route_localnet', '1');
    await Promise.all([...this.#agents.values()].map((agent) => agent.configure()));
    await new Promise<void>((resolve) => this.#socket.bind(PROBE_PORT, '0.0.0.0', resolve));
    await this.#apply();
  }

  /** The process that holds the network of a node; null for any other name. */
  holder(node: string): number | null {
    return this.#agents.get(node)?.child.pid ?? null;
  }

  /** The real address of `to`, which is the same for all senders. The kernel distinguishes them. */
  async open(link: OpenLink): Promise<Address> {
    checkFields('open', link, LINK_FIELDS);
    const {
      to,
      target: { port },
      protocol = 'tcp',
    } = link;
    const agent = this.#agents.get(to);
    if (agent === undefined) throw new LightconeError('LC_SCENARIO_NODE', `there is no node ${JSON.stringify(to)}`, { node: to });
    const { index } = agent;
    await this.#observe({ index, port, protocol });
    return { host: nodeAddress(index), port };
  }

  /** Makes the service available to observers on loopback. */
  async #observe(service: ObservedPort): Promise<void> {
    if (this.#observed.some(({ port, protocol }) => port === service.port && protocol === service.protocol)) return;
    this.#observed.push(service);
    await this.#apply();
  }

  async set(from: string, to: string, condition: LinkCondition): Promise<void> {
    checkFields('set', condition, CONDITION_FIELDS);
    const { cut: _cut, lossRate: _lossRate, ...impossible } = condition;
    const [other] = Object.entries(impossible).flatMap(([what, value]) => (value === undefined ? [] : [what]));
    if (other !== undefined)
      throw new LightconeError('LC_FAULT_UNSUPPORTED', `the link ${from}->${to} can only drop packets: it knows no ${other}`, { from, to });
    this.#conditions.set(`${from}\n${to}`, { from, to, condition });
    await this.#apply();
  }

  async heal(): Promise<void> {
    this.#conditions.clear();
    await this.#apply();
  }

  async probe(from: string, to: string, timeoutMs: number): Promise<boolean> {
    const token = `${from}->${to}#${this.#nextToken++}`;
    const address = this.#addressOf(to);
    const agent = this.#agents.get(from);
    const send = (): void => {
      if (agent !== undefined) agent.order({ do: 'send', to: address, token });
      else this.#socket.send(token, PROBE_PORT, address, () => {});
    };
    return new Promise((resolve) => {
      const again = setInterval(send, RESEND_MS);
      const done = (heard: boolean): void => {
        clearInterval(again);
        clearTimeout(timer);
        this.#waiting.delete(token);
        resolve(heard);
      };
      const timer = setTimeout(() => done(false), timeoutMs);
      this.#waiting.set(token, () => done(true));
      send();
    });
  }

  async close(): Promise<void> {
    this.#socket.close();
    for (const agent of this.#agents.values()) agent.end();
    await Promise.all([...this.#agents.values()].map(({ gone }) => gone));
  }

  /** A name that is not a node is a client. All clients share one address. */
  #addressOf(name: string): string {
    const agent = this.#agents.get(name);
    return agent === undefined ? CLIENT_ADDRESS : nodeAddress(agent.index);
  }

  #apply(): Promise<void> {
    this.#next ??= this.#applied
      .catch(() => {})
      .then(() => {
        this.#next = null;
        this.#applied = feed('nft', ['-f', '-'], hostRules(this.#links(), this.#observed));
        return this.#applied;
      });
    return this.#next;
  }

  #links(): AddressLink[] {
    return [...this.#conditions.values()].map(({ from, to, condition }) => ({
      from: this.#addressOf(from),
      to: this.#addressOf(to),
      condition,
    }));
  }
}

/** Starts each process whose owner is a node in the network of that node. */
function processesInside(processes: Processes, links: NamespaceLinks): Processes {
  const inside = (options: SpawnOptions): SpawnOptions => {
    const holder = links.holder(nodeOfOwner(options.owner));
    if (holder === null) return options;
    const { user, command, args, ...rest } = options;
    const ids = userIds(user);
    const as = ids === null ? [] : [programPath('setpriv') as string, `--reuid=${ids.uid}`, `--regid=${ids.gid}`, '--clear-groups', '--'];
    return { ...rest, command: programPath('nsenter') as string, args: [`--net=/proc/${holder}/ns/net`, '--', ...as, command, ...args] };
  };
  return {
    spawn: (options: SpawnOptions): Promise<ManagedProcess> => processes.spawn(inside(options)),
    of: (owner) => processes.of(owner),
    kill: (owner) => processes.kill(owner),
    pause: (owner) => processes.pause(owner),
    resume: (owner) => processes.resume(owner),
    stop: (owner, graceMs, signal) => processes.stop(owner, graceMs, signal),
    stopAll: (graceMs) => processes.stopAll(graceMs),
  };
}

/**
 * Works only inside a process started by `namespaceCommand`. Clients reach a service at the address from `open`.
 * Observers reach it on loopback, bypassing the links.
 */
export async function namespaceNetwork(options: NamespaceOptions): Promise<NamespaceNetwork> {
  checkFields('namespaceNetwork', options, NAMESPACE_FIELDS);
  const { nodes, processes } = options;
  const outside = Object.values(networkInterfaces()).some((addresses) => addresses?.some(({ internal }) => !internal));
  if (!insideNamespace() || outside)
    throw new LightconeError(
      'LC_ENVIRONMENT',
      'links by namespaces are for a process in a network of its own: start it by `namespaceCommand`',
    );
  const links = new NamespaceLinks(nodes);
  try {
    await links.start();
  } catch (error) {
    await links.close();
    throw error;
  }
  return { links, processes: processesInside(processes, links) };
}
