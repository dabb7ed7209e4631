/**
 * Patroni, which demotes a second primary within one cycle and rewinds it in the next. While it is paused, it gives up the leader lock of a
 * stopped server, and a running primary takes a free lock. The pause has two gaps (`follow` and `_run_cycle` in ha.py): a server that
 * exits in the middle of a cycle is restarted as a standby, and a rewind that Patroni has considered is still carried out.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Broken, HttpExchange } from '../../../clusters/adapters/index.ts';
import { type Json, lookAtPatroni, object, PAUSE_KEY, type ServerAddress, type View } from '../../watch/index.ts';
import { type Check, ServerError, type Step, type StepContext } from '../step.ts';
import type { Server } from './server.ts';

const WAS_PAUSED = 'Patroni was paused';
const STARTED = 'SELECT floor(1000 * extract(epoch FROM pg_postmaster_start_time()))';
const CHANGED_SETTINGS = 'settings of Patroni before the pause';
const DISCARDING = ['use_pg_rewind', 'remove_data_directory_on_diverged_timelines'];
/** A cycle of a member that reaches its server is shorter than this. */
const CYCLE_MS = 2000;

/** The patch that keeps a paused Patroni from discarding data and leaves time for a stop between two cycles, and the patch that undoes it. */
function patchesFor(config: Json): { readonly during: Json; readonly after: Json } {
  const postgresql = object(config.postgresql ?? {});
  const enabled = DISCARDING.filter((name) => postgresql[name]);
  const loopWait = Math.min(10, Math.floor(Number(config.ttl ?? 30) / 3));
  const patch = (seconds: unknown, valueFor: (name: string) => unknown): Json => ({
    ...(Number(config.loop_wait) < loopWait ? { loop_wait: seconds } : {}),
    ...(enabled.length > 0 ? { postgresql: Object.fromEntries(enabled.map((name) => [name, valueFor(name)])) } : {}),
  });
  return { during: patch(loopWait, () => false), after: patch(config.loop_wait, (name) => postgresql[name]) };
}

/** The patch that ends a pause of this recovery. */
const resumePatch = (context: StepContext): Json => ({ ...context.recall<Json>(CHANGED_SETTINGS), pause: null, [PAUSE_KEY]: null });

export class Patroni {
  readonly #members: readonly ServerAddress[];
  readonly #timeoutMs: number;
  readonly #known = new Map<Server, ServerAddress | undefined>();

  constructor(members: readonly ServerAddress[], timeoutMs: number) {
    this.#members = members;
    this.#timeoutMs = timeoutMs;
  }

  readonly look = (): Promise<readonly View[]> => lookAtPatroni(this.#members, this.#timeoutMs);

  /** `/patroni` answers with the status 503 too. Throws ServerError. */
  async #ask(member: ServerAddress, method: string, path: string, body = ''): Promise<Json> {
    const { node, user, password } = member;
    const login = password === undefined ? null : `Basic ${Buffer.from(`${user ?? ''}:${password}`).toString('base64')}`;
    const http = new HttpExchange(member, () => this.#timeoutMs, login);
    try {
      const answer = await http.send(method, path, body);
      if (answer.status === 401 || answer.status === 403)
        throw new ServerError(
          node,
          'DENIED',
          'Patroni refuses this login or address: write patroni://USER@HOST:PORT, and set PATRONI_RESTAPI_PASSWORD',
        );
      if (answer.status !== 200 && path !== '/patroni')
        throw new ServerError(node, `HTTP_${answer.status}`, `Patroni answers ${method} ${path} with ${answer.status}`);
      return object(JSON.parse(answer.body));
    } catch (error) {
      if (error instanceof SyntaxError) throw new ServerError(node, 'NOT_JSON', 'this is not the REST API of Patroni');
      throw error instanceof Broken ? new ServerError(node, error.code, `Patroni does not answer (${error.code})`) : error;
    } finally {
      http.close();
    }
  }

  /** The first answer of any member. One that is cut off from its DCS has none. */
  async #askAny(method: string, path: string, body = ''): Promise<Json> {
    try {
      return await Promise.any(this.#members.map((member) => this.#ask(member, method, path, body)));
    } catch (error) {
      throw (error as AggregateError).errors[0];
    }
  }

  /** The member that runs a server. It is asked only until it is known, because the fence waits for that. */
  async memberOf(server: Server): Promise<ServerAddress | undefined> {
    const member = this.#known.get(server) ?? (await this.#findMember(server));
    this.#known.set(server, member);
    return member;
  }

  /** It is found by the moment at which its PostgreSQL started. */
  async #findMember(server: Server): Promise<ServerAddress | undefined> {
    const startedMs = Number(await server.use((session) => session.value(STARTED)));
    const statuses = await Promise.all(this.#members.map((member) => this.#ask(member, 'GET', '/patroni')));
    const startOf = ({ postmaster_start_time: time }: Json): number => Date.parse(String(time).replace(' ', 'T'));
    return this.#members.find((_, i) => Math.abs(startOf(statuses[i] as Json) - startedMs) <= 1);
  }

  /** An empty change is checked for the login, and then refused as a bad request. Throws ServerError if the pause would be denied. */
  async checkRights(server: Server): Promise<void> {
    const member = await this.memberOf(server);
    if (member === undefined) return;
    await this.#ask(member, 'PATCH', '/config', '{}').catch((error: unknown) => {
      if (!(error instanceof ServerError) || error.reason !== 'HTTP_400') throw error;
    });
  }

  /** `/leader` answers with 200 at the member that has the lock, and with 503 at the others. */
  async holdsLock(server: Server): Promise<boolean> {
    const member = await this.memberOf(server);
    if (member === undefined) return false;
    return await this.#ask(member, 'GET', '/leader').then(
      () => true,
      (error: unknown) => (error instanceof ServerError && error.reason === 'HTTP_503' ? false : Promise.reject(error)),
    );
  }

  async #patch(changes: Json): Promise<void> {
    // A member that loses a race for the configuration's key answers with an error.
    for (const [i, member] of this.#members.entries())
      try {
        return void (await this.#ask(member, 'PATCH', '/config', JSON.stringify(changes)));
      } catch (error) {
        if (i === this.#members.length - 1) throw error;
      }
  }

  async #allShow(pause: boolean): Promise<true | string> {
    const statuses = await Promise.all(this.#members.map((member) => this.#ask(member, 'GET', '/patroni')));
    const late = this.#members.find((_, i) => (statuses[i]?.pause === true) !== pause);
    return late === undefined || `${late.node} has not seen it yet`;
  }

  /** A PATCH that changes nothing makes a member run its cycle now. Returns at the start of the gap before the next cycle. */
  async runCycle(): Promise<void> {
    await Promise.allSettled(this.#members.map((member) => this.#ask(member, 'PATCH', '/config', '{"pause":true}')));
    await sleep(CYCLE_MS);
  }

  /** A check that holds once every member knows whether its server runs, and a further cycle has not changed that. */
  idleCheck(): Check {
    let previous: readonly unknown[] | null = null;
    return async () => {
      // A cycle must not meet a server that is still exiting.
      await (previous === null ? sleep(2 * CYCLE_MS) : this.runCycle());
      const states = await Promise.all(this.#members.map(async (member) => (await this.#ask(member, 'GET', '/patroni')).state));
      const busy = states.findIndex((state, i) => state !== previous?.[i] || (state !== 'running' && state !== 'stopped'));
      previous = states;
      return busy < 0 || `${this.#members[busy]?.node} shows the state "${states[busy]}"`;
    };
  }

  async #pause(context: StepContext): Promise<void> {
    const config = await this.#askAny('GET', '/config');
    const { during, after } = patchesFor(config);
    if (context.recall(WAS_PAUSED) === undefined) context.remember(WAS_PAUSED, config.pause === true);
    context.remember(CHANGED_SETTINGS, { ...context.recall<Json>(CHANGED_SETTINGS), ...after });
    const mark = context.recall(WAS_PAUSED) === true ? {} : { [PAUSE_KEY]: JSON.stringify(resumePatch(context)) };
    await this.#patch({ ...during, pause: true, ...mark });
    if (Object.keys(during).length > 0)
      context.say(`Until this recovery ends, Patroni has ${JSON.stringify(during)} instead of ${JSON.stringify(after)}.`);
  }

  async #resume(context: StepContext): Promise<void> {
    const wasPaused = context.recall(WAS_PAUSED) === true;
    await this.#patch(wasPaused ? { ...context.recall<Json>(CHANGED_SETTINGS), pause: true } : resumePatch(context));
    if (wasPaused) return context.say('Patroni was paused before this recovery, and stays paused.');
    await context.until('every member of Patroni has resumed', () => this.#allShow(false));
  }

  /** It does not wait for the members: each reads the pause before it acts, and the fence is urgent. */
  pauseStep(): Step {
    return {
      id: 'pause Patroni',
      title: 'Pause Patroni, which would rewind one side within seconds',
      undo: { title: 'resume Patroni', resumesAutomation: true, run: (context) => this.#resume(context) },
      run: (context) => this.#pause(context),
    };
  }

  confirmStep(): Step {
    return {
      id: 'confirm the pause',
      title: 'Wait until every member of Patroni shows the pause',
      undo: 'unneeded',
      run: (context) => context.until('every member of Patroni is paused', () => this.#allShow(true)),
    };
  }

  /** Patroni would demote a primary without the lock. */
  resumeStep(winner: Server): Step {
    return {
      id: 'resume Patroni',
      title: `Wait until ${winner.node} holds the leader lock, and resume Patroni`,
      undo: 'unneeded',
      run: async (context) => {
        await context.until(`${winner.node} holds the leader lock`, async () => (await this.holdsLock(winner)) || 'it does not yet');
        await this.#resume(context);
      },
    };
  }
}
