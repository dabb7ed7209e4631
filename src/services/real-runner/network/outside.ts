/** The world outside the services: the stubs of `hosts`, the OpenID provider and the mail server. It records what they get, and never opens a connection. */
import { LightconeError, Random } from '../../../base/core/index.ts';
import type { HostStub } from '../../definition/index.ts';
import { callOfMail, type Mail, type MailStore, type OutsideCall, StubWrites } from '../../experiments/index.ts';
import { providerPathOf, providerUrlOf } from '../../recording/index.ts';
import type { RealProgram } from '../program.ts';
import { type HttpRequest, type HttpResponse, parseBody } from './http-messages.ts';
import { OpenIdProvider } from './openid/provider.ts';

export interface OutsideParts {
  readonly program: RealProgram;
  readonly mail: Pick<MailStore, 'add' | 'calls'>;
  /** Runs code of the user. */
  runStub(work: () => Response | Promise<Response>): Response | Promise<Response>;
  /** Ends the search. */
  fail(error: LightconeError): void;
}

const plainHeadersOf = (headers: HttpRequest['headers']): OutsideCall['headers'] =>
  Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, String(value)]));

const messageOf = async (response: Response): Promise<HttpResponse> => ({
  status: response.status,
  headers: { ...Object.fromEntries(response.headers), 'set-cookie': response.headers.getSetCookie() },
  body: Buffer.from(await response.arrayBuffer()),
});

/** A stub leaves a request to the provider with 404, or with the `{}` of a new definition. */
const isDeclined = ({ status, body }: HttpResponse): boolean => status === 404 || (status === 200 && String(body) === '{}');

export class Outside {
  readonly provider: OpenIdProvider;
  /** Told of each answer of the provider to an instance. */
  onProviderCall: ((instanceId: number, request: HttpRequest, response: HttpResponse) => void) | undefined;
  /** Since `beginPhase`, in the order of their arrival. */
  calls: OutsideCall[] = [];
  stubWrites = new StubWrites(undefined);
  /** The origins that were called, and that `hosts` lacks. */
  readonly unknownOrigins = new Set<string>();
  /** The ids of the instances that have called each origin. */
  readonly callers = new Map<string, Set<number>>();
  /** The hosts whose certificate a client has not accepted. */
  readonly distrusted = new Set<string>();
  /** Whether a stub or the OpenID provider has answered a request, and so may have changed its state. */
  hasAnswered = false;
  readonly #parts: OutsideParts;
  #context = { state: undefined as unknown, random: new Random(1, 'stubs') };

  constructor(parts: OutsideParts) {
    this.#parts = parts;
    this.provider = new OpenIdProvider(parts.program.issuers);
  }

  /** With the same seed, stubs make up the same ids. */
  beginExperiment(state: unknown, seed: number): void {
    this.#context = { state, random: new Random(seed, 'stubs') };
    this.provider.spentGrants.clear();
    this.beginPhase();
  }

  /** Returns a function that resets the stubs' random number generator to its current state. */
  snapshotRandom(): () => void {
    const random = this.#context.random.clone();
    return () => {
      this.#context.random = random.clone();
    };
  }

  beginPhase(): void {
    this.calls = [];
    this.stubWrites = new StubWrites(this.#context.state);
  }

  /** Null if the stub has failed. */
  async #ask(name: string, stub: HostStub, request: Request): Promise<Response | null> {
    this.hasAnswered = true;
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

  /** Null without a stub, or if it has failed. */
  async #askHost(origin: string, { method, path, headers, body }: HttpRequest): Promise<HttpResponse | null> {
    const { hosts, anyHost } = this.#parts.program;
    const stub = hosts.get(origin) ?? anyHost;
    if (stub === undefined) return null;
    const hasBody = body.length > 0 && method !== 'GET' && method !== 'HEAD';
    const checkedStub: HostStub = async (...args) => {
      const response = await stub(...args);
      if (typeof response?.arrayBuffer !== 'function') throw new TypeError(`it must return a Response, not ${JSON.stringify(response)}`);
      return response;
    };
    const response = await this.#ask(
      origin,
      checkedStub,
      new Request(origin + path, { method, headers: plainHeadersOf(headers), body: hasBody ? new Uint8Array(body) : null }),
    );
    return response && messageOf(response);
  }

  async #askProvider(url: URL, request: HttpRequest, ofStub: HttpResponse | null): Promise<HttpResponse | null> {
    const response = ofStub === null || isDeclined(ofStub) ? await this.provider.answer(url, request) : null;
    this.hasAnswered ||= response !== null;
    return response && messageOf(response);
  }

  /** Null: the host cannot be reached. The calls that the provider answers are not compared, since they change nothing there. */
  async answer(origin: string, request: HttpRequest, instanceId: number): Promise<HttpResponse | null> {
    const { method, path, headers, body } = request;
    const response = await this.#askHost(origin, request);
    const ofProvider = await this.#askProvider(new URL(origin + path), request, response);
    if (ofProvider !== null) {
      this.onProviderCall?.(instanceId, { ...request, path: providerPathOf(origin + path) }, ofProvider);
      return ofProvider;
    }
    if (!this.#parts.program.hosts.has(origin)) this.unknownOrigins.add(origin);
    if (response === null) return null;
    const sent = { origin, method, path, headers: plainHeadersOf(headers), body: parseBody(body) };
    const call = { ...sent, status: response.status, answer: parseBody(response.body), lost: false };
    this.calls.push(call);
    this.#parts.mail.calls.push(call);
    return response;
  }

  /** For a request that a browser or a replay sends to a provider through a path of the service. */
  async answerClient(request: HttpRequest): Promise<HttpResponse> {
    const url = providerUrlOf(request.path);
    const ofStub = url && (await this.#askHost(url.origin, { ...request, path: url.pathname + url.search }));
    const response = (url && (await this.#askProvider(url, request, ofStub))) ?? ofStub;
    return response ?? { status: 404, headers: {}, body: Buffer.from('Lightcone: this is no request of OpenID Connect\n') };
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
