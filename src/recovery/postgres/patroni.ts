/**
 * Patroni, which demotes a second primary within one cycle and rewinds it in the next. While it is paused, it starts, stops and demotes
 * nothing. It gives up the leader lock of a stopped server, and a running primary takes a free lock (ha.py).
 */
import { type Json, object, type ServerAddress } from '../../monitor/index.ts';
import { Broken, HttpExchange } from '../../systems/index.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import type { Server } from './server.ts';

const WAS_PAUSED = 'Patroni was paused';
const STARTED = 'SELECT floor(1000 * extract(epoch FROM pg_postmaster_start_time()))';

export class Patroni {
  readonly #members: readonly ServerAddress[];
  readonly #timeoutMs: number;
  readonly #known = new Map<Server, ServerAddress | undefined>();

  constructor(members: readonly ServerAddress[], timeoutMs: number) {
    this.#members = members;
    this.#timeoutMs = timeoutMs;
  }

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

  async #setPause(pause: boolean): Promise<void> {
    // A member that loses a race for the configuration's key answers with an error.
    for (const [i, member] of this.#members.entries())
      try {
        return void (await this.#ask(member, 'PATCH', '/config', JSON.stringify({ pause: pause ? true : null })));
      } catch (error) {
        if (i === this.#members.length - 1) throw error;
      }
  }

  async #allShow(pause: boolean): Promise<true | string> {
    const statuses = await Promise.all(this.#members.map((member) => this.#ask(member, 'GET', '/patroni')));
    const late = this.#members.find((_, i) => (statuses[i]?.pause === true) !== pause);
    return late === undefined || `${late.node} has not seen it yet`;
  }

  async #resume(context: StepContext): Promise<void> {
    if (context.recall(WAS_PAUSED) === true) return context.say('Patroni was paused before this recovery, and stays paused.');
    await this.#setPause(false);
    await context.until('every member of Patroni has resumed', () => this.#allShow(false));
  }

  /** It does not wait for the members: each reads the pause before it acts, and the fence is urgent. */
  pauseStep(): Step {
    return {
      id: 'pause Patroni',
      title: 'Pause Patroni, which would rewind one side within seconds',
      undo: { title: 'resume Patroni', resumesAutomation: true, run: (context) => this.#resume(context) },
      run: async (context) => {
        if (context.recall(WAS_PAUSED) === undefined) context.remember(WAS_PAUSED, (await this.#askAny('GET', '/config')).pause === true);
        await this.#setPause(true);
      },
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
