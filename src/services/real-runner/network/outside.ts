/** The world outside the services: the stubs of `hosts`, and the mail server. It records what they get, and never opens a connection. */
import { LightconeError, Random } from '../../../base/core/index.ts';
import type { HostStub } from '../../definition/index.ts';
import { callOfMail, type Mail, type MailStore, type OutsideCall, StubWrites } from '../../experiments/index.ts';
import type { RealProgram } from '../program.ts';
import { type HttpRequest, type HttpResponse, parseBody } from './http-messages.ts';

export interface OutsideParts {
  readonly program: RealProgram;
  readonly mail: Pick<MailStore, 'add'>;
  /** Runs code of the user. */
  runStub(work: () => Response | Promise<Response>): Response | Promise<Response>;
  /** Ends the search. */
  fail(error: LightconeError): void;
}

export class Outside {
  /** Since `beginPhase`, in the order of their arrival. */
  calls: OutsideCall[] = [];
  stubWrites = new StubWrites(undefined);
  /** The origins that were called, and that `hosts` lacks. */
  readonly unknownOrigins = new Set<string>();
  /** The ids of the instances that have called each origin. */
  readonly callers = new Map<string, Set<number>>();
  /** The hosts whose certificate a client has not accepted. */
  readonly distrusted = new Set<string>();
  readonly #parts: OutsideParts;
  #context = { state: undefined as unknown, random: new Random(1, 'stubs') };

  constructor(parts: OutsideParts) {
    this.#parts = parts;
  }

  /** With the same seed, stubs make up the same ids. */
  beginExperiment(state: unknown, seed: number): void {
    this.#context = { state, random: new Random(seed, 'stubs') };
    this.beginPhase();
  }

  beginPhase(): void {
    this.calls = [];
    this.stubWrites = new StubWrites(this.#context.state);
  }

  /** Null if the stub has failed. */
  async #ask(name: string, stub: HostStub, request: Request): Promise<Response | null> {
    try {
      this.stubWrites.beforeCall();
      const response = await this.#parts.runStub(() => stub(request, this.#context));
      this.stubWrites.afterCall();
      return response;
    } catch (error) {
      this.#parts.fail(new LightconeError('LC_USAGE', `the stub of ${name} failed: ${String(error)}`, { host: name }, error));
      return null;
    }
  }

  /** Null: the host cannot be reached. */
  async answer(origin: string, { method, path, headers: given, body }: HttpRequest): Promise<HttpResponse | null> {
    const { hosts, anyHost } = this.#parts.program;
    if (!hosts.has(origin)) this.unknownOrigins.add(origin);
    const stub = hosts.get(origin) ?? anyHost;
    if (stub === undefined) return null;
    const headers = Object.fromEntries(Object.entries(given).map(([name, value]) => [name, String(value)]));
    const hasBody = body.length > 0 && method !== 'GET' && method !== 'HEAD';
    const checkedStub: HostStub = async (...args) => {
      const response = await stub(...args);
      if (typeof response?.arrayBuffer !== 'function') throw new TypeError(`it must return a Response, not ${JSON.stringify(response)}`);
      return response;
    };
    const response = await this.#ask(
      origin,
      checkedStub,
      new Request(origin + path, { method, headers, body: hasBody ? new Uint8Array(body) : null }),
    );
    if (response === null) return null;
    const [answer, { status }] = [Buffer.from(await response.arrayBuffer()), response];
    this.calls.push({ origin, method, path, headers, body: parseBody(body), status, answer: parseBody(answer), lost: false });
    return { status, headers: { ...Object.fromEntries(response.headers), 'set-cookie': response.headers.getSetCookie() }, body: answer };
  }

  /** Resolves with the status of SMTP. A stub refuses a mail for now with a status from 500 on, and for good with one from 400 on. */
  async deliver(mail: Mail, port: number): Promise<number> {
    const { host = '', stub = null } = this.#parts.program.mailHosts.find((each) => each.port === port) ?? {};
    const request = (): Request => new Request(`http://${host}:${port}/`, { method: 'POST', body: JSON.stringify(mail) });
    const { status = 200 } = (stub && (await this.#ask(`smtp://${host}:${port}`, stub, request()))) ?? {};
    if (status >= 400) return status >= 500 ? 451 : 550;
    this.#parts.mail.add(mail);
    this.calls.push(callOfMail(mail));
    return 250;
  }
}
