/**
 * Sentinel, which turns a second primary into a replica after about ten seconds. It has no pause, and `SENTINEL REMOVE` would lose its
 * passwords and leave clients without an address. So it is told a wrong name for the one command by which it changes roles. It then
 * still answers clients, and the pause survives its restart. The wrong name aborts its whole transaction, including CONFIG REWRITE.
 */
import { redisFields } from '../../../clusters/adapters/index.ts';
import { nodeAt, PAUSE_SYNCS } from '../../watch/index.ts';
import { refusal } from '../situation.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import { commandText } from '../step-context.ts';
import { type Fields, listOf, type Server } from './server.ts';

const ROLE_COMMANDS: readonly string[] = ['SLAVEOF', 'REPLICAOF'];
const PRIORITY = 'slave-priority';

const has = ({ flags = '' }: Fields, flag: string): boolean => flags.split(',').includes(flag);

export class Sentinels {
  readonly all: readonly Server[];
  readonly #servers: readonly Server[];
  #service: string | undefined;

  /** `servers` are those that hold data. */
  constructor(sentinels: readonly Server[], servers: readonly Server[]) {
    this.all = sentinels;
    this.#servers = servers;
    this.#service = sentinels.map(({ address }) => address.service).find((name) => name !== undefined);
  }

  get first(): Server {
    return this.all[0] as Server;
  }

  async #name(): Promise<string> {
    if (this.#service !== undefined) return this.#service;
    const all = listOf(await this.first.call('SENTINEL', 'MASTERS')).map(redisFields);
    if (all.length !== 1) throw refusal(`${this.first.node} monitors ${all.length} primaries: write redis-sentinel://HOST:PORT/NAME`);
    this.#service = all[0]?.name ?? '';
    return this.#service;
  }

  async #list(sentinel: Server, what: 'SLAVES' | 'SENTINELS'): Promise<readonly Fields[]> {
    return listOf(await sentinel.call('SENTINEL', what, await this.#name())).map(redisFields);
  }

  async #primaryAt(sentinel: Server): Promise<Fields> {
    return redisFields(await sentinel.call('SENTINEL', 'MASTER', await this.#name()));
  }

  /** What a Sentinel knows of a server. Undefined: nothing. */
  async entryOf(server: Server, sentinel = this.first): Promise<Fields | undefined> {
    const { run_id: run } = await server.info();
    const known = [await this.#primaryAt(sentinel), ...(await this.#list(sentinel, 'SLAVES'))];
    return known.find(({ runid, ip, port }) => runid === run || nodeAt(ip, port) === server.node);
  }

  /** The Sentinels that send clients to another server. */
  async findDissenters(server: Server): Promise<readonly Server[]> {
    const dissenters: Server[] = [];
    for (const sentinel of this.all) {
      const entry = await this.entryOf(server, sentinel);
      const address = listOf(await sentinel.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', await this.#name()));
      if (entry === undefined || address.join() !== `${entry.ip},${entry.port}`) dissenters.push(sentinel);
    }
    return dissenters;
  }

  async areAllAt(server: Server): Promise<boolean> {
    return (await this.findDissenters(server)).length === 0;
  }

  /** The running Sentinels that were not named, and so cannot be paused. */
  async unnamed(): Promise<readonly string[]> {
    const others: Fields[] = [];
    const ids: unknown[] = [];
    for (const sentinel of this.all) {
      others.push(...(await this.#list(sentinel, 'SENTINELS')));
      // Without its id, which old versions do not tell, a Sentinel is recognised only by its address.
      const id = await sentinel
        .tryCall('SENTINEL', 'MYID')
        .catch((error: unknown) => (error instanceof ServerError && error.reason === 'ERR' ? null : Promise.reject(error)));
      ids.push(sentinel.node, id ?? sentinel.node);
    }
    const missing = others.filter(
      (other) => !has(other, 's_down') && !ids.includes(other.runid) && !ids.includes(nodeAt(other.ip, other.port)),
    );
    return [...new Set(missing.map(({ ip, port }) => nodeAt(ip, port)))];
  }

  /** Sentinel does not show the wrong name, so `parallel-syncs` carries a mark by which `watch` sees the pause. */
  async #setPaused(isPaused: boolean): Promise<void> {
    const words = ROLE_COMMANDS.flatMap((command) => ['rename-command', command, isPaused ? 'PAUSED-BY-LIGHTCONE-RECOVER' : command]);
    for (const sentinel of this.all) {
      const own = Number((await this.#primaryAt(sentinel))['parallel-syncs']) % PAUSE_SYNCS;
      const mark = own > 0 && own < 1000 ? ['parallel-syncs', String(isPaused ? own + PAUSE_SYNCS : own)] : [];
      await sentinel.call('SENTINEL', 'SET', await this.#name(), ...words, ...mark);
    }
  }

  pauseStep(): Step {
    return {
      id: 'pause Sentinel',
      title: 'Pause the Sentinels, which would erase one side within seconds, by giving them a wrong name for SLAVEOF',
      undo: { title: 'resume the Sentinels', resumesAutomation: true, run: () => this.#setPaused(false) },
      run: () => this.#setPaused(true),
    };
  }

  /** The replicas that a failover by this Sentinel could promote. */
  async #listCandidates(sentinel: Server): Promise<readonly Fields[]> {
    return (await this.#list(sentinel, 'SLAVES')).filter((one) => one[PRIORITY] !== '0' && !has(one, 's_down'));
  }

  /** Why a failover by this Sentinel would not pick the winner. */
  async obstaclesToSwitch(sentinel: Server, winner: Server): Promise<readonly string[]> {
    const own = await this.entryOf(winner, sentinel);
    if (own === undefined) {
      const { name = '', quorum = '' } = await this.#primaryAt(sentinel);
      const remove = commandText(sentinel.typed(['SENTINEL', 'REMOVE', name]));
      const monitor = commandText(sentinel.typed(['SENTINEL', 'MONITOR', name, winner.address.host, String(winner.address.port), quorum]));
      return [
        `the Sentinel ${sentinel.node} does not know ${winner.node}: run \`${remove} && ${monitor}\`, then set its options again, such as auth-pass`,
      ];
    }
    if (own[PRIORITY] === '0')
      return [
        `${sentinel.node} cannot promote ${winner.node}, which has replica-priority 0: stop the Sentinels, and leave their addresses out`,
      ];
    const named: (string | undefined)[] = [];
    for (const server of this.#servers) named.push((await this.entryOf(server, sentinel))?.name);
    const rivals = (await this.#listCandidates(sentinel)).filter((one) => !named.includes(one.name) && !has(one, 'disconnected'));
    return rivals.map(({ name }) => `a failover could promote the replica ${name}, which was not named: add its address`);
  }

  awaitFlags(context: StepContext, winner: Server, state: string, expected: RegExp): Promise<void> {
    return context.until(`the Sentinels see ${winner.node} as ${state}`, async () => {
      for (const sentinel of this.all) {
        const flags = (await this.entryOf(winner, sentinel))?.flags;
        if (flags === undefined || !expected.test(flags)) return `its flags at ${sentinel.node} are ${flags ?? 'unknown'}`;
      }
      return true;
    });
  }

  /** A fail-over picks the best replica. While paused, it can only succeed with one that is a primary already. */
  async #switchTo(context: StepContext, winner: Server): Promise<void> {
    if (await this.areAllAt(winner)) return;
    const others = this.#servers.filter((server) => server !== winner);
    for (const server of others) {
      const key = `priority of ${server.node}`;
      if (context.recall(key) === undefined) context.remember(key, redisFields(await server.call('CONFIG', 'GET', PRIORITY))[PRIORITY]);
      await server.call('CONFIG', 'SET', PRIORITY, '0');
    }
    await context.until(`the Sentinels name ${winner.node} as the primary`, async () => {
      const primaries = await Promise.all(this.all.map((sentinel) => this.#primaryAt(sentinel)));
      const [leader] = await this.findDissenters(winner);
      if (leader === undefined) return true;
      if (primaries.some((primary) => has(primary, 'failover_in_progress'))) return 'a failover is under way';
      if (new Set(primaries.map((primary) => primary['config-epoch'])).size > 1)
        return 'the latest failover has not reached every Sentinel';
      const own = await this.entryOf(winner, leader);
      const rival = (await this.#listCandidates(leader)).find(({ name }) => name !== own?.name);
      if (rival !== undefined) return `${leader.node} could still promote ${rival.name}, whose replica-priority is not 0`;
      await leader.call('SENTINEL', 'FAILOVER', await this.#name());
      return 'a failover was asked for';
    });
  }

  switchStep(winner: Server): Step {
    return {
      id: 'switch Sentinel',
      title: `Unless the Sentinels send clients to ${winner.node}, make them do so by a failover to it`,
      undo: 'irreversible',
      run: (context) => this.#switchTo(context, winner),
    };
  }

  resumeStep(winner: Server): Step {
    return {
      id: 'resume Sentinel',
      title: `Wait until the Sentinels see ${winner.node} as a healthy primary, and resume them`,
      undo: 'unneeded',
      run: async (context) => {
        await this.awaitFlags(context, winner, 'a healthy primary', /^master$/);
        await this.#setPaused(false);
      },
    };
  }
}

/** Undefined: no switch has changed the server's priority. */
export const priorityBeforeSwitch = (context: StepContext, { node }: Server): string | undefined => context.recall(`priority of ${node}`);

/** Gives a server back the priority that a switch has taken. */
export async function restorePriority(context: StepContext, server: Server): Promise<void> {
  const priority = priorityBeforeSwitch(context, server);
  if (priority !== undefined) await server.call('CONFIG', 'SET', PRIORITY, priority);
}
