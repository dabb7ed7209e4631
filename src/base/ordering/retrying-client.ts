/**
 * The client of a replicated service, as a step machine. It works on one request at a time. It asks servers again until
 * it can believe an answer or the time is over. A `ClientRule` says what the servers are asked, which of them are asked,
 * and which answer is believed. The outcome is `fail` only if the request certainly had no effect, and `info` if this is
 * unknown.
 */
import {
  type Effects,
  type Input,
  LightconeError,
  type Node,
  type NodeId,
  type Proof,
  type Reply,
  type ReplyInput,
  type Request,
  type Token,
  type Value,
  type Writer,
} from '../core/index.ts';

export interface RetryConfig {
  readonly servers: readonly NodeId[];
  /** The time for one attempt. */
  readonly attemptUs: number;
  /** The time for all attempts together. */
  readonly giveUpUs: number;
  /** The number of this client's start. It is larger after each restart. */
  readonly incarnation: number;
}

/** The request that a client works on. Rules may change what is not readonly. */
export interface Asking {
  /** The caller's request. */
  readonly request: Request;
  /** The request that is sent to servers. */
  readonly sent: Request;
  /** Answers to `sent`, as far as the rule keeps them. */
  readonly answers: Map<NodeId, Reply>;
  /** Attempts that got no answer in time. */
  tries: number;
  /** False between a refusal and the next attempt. */
  readonly awaiting: boolean;
  /** An earlier attempt may still take effect. */
  uncertain: boolean;
  /** Why the newest attempt was refused. */
  refusal: string;
}

/** Content with a signature, which is checked with the key of `signer`. */
export interface Signed {
  readonly signer: NodeId;
  readonly content: Value;
  readonly signature: Value;
}

/** What a client does next: it waits for more answers, asks again at once or after a pause, or is done. */
export type Next =
  | 'wait'
  | 'repeat'
  /** Asks something else: `compose` is called again. */
  | 'compose'
  | { readonly pauseUs: number; readonly next?: 'compose' }
  /** With `signed`, the answer counts only if these signatures are valid. Otherwise the attempt ends. */
  | { readonly believe: Answer; readonly signed?: readonly Signed[] };

/** An answer to the caller, whose own ids are added. */
export type Answer = Omit<Reply, 'id' | 'session'>;

export type Chooser = Pick<Effects<never, never, never>, 'choose'>;

/** `Memory` is what the client remembers from one request to the next: plain data, whose parts are replaced and never changed. */
export interface ClientRule<Memory extends object> {
  readonly memory: Memory;
  start?(memory: Memory, out: Chooser): void;
  /** Returns an error code if this client cannot send the request. */
  refuses?(request: Request): string | null;
  begin?(asking: Asking, memory: Memory, out: Chooser): void;
  /** Returns the request for the servers. `number` increases with each call. */
  compose(request: Request, memory: Memory, number: number): Request;
  /** Returns what is signed before the request is sent. Null: nothing. */
  toSign?(asking: Asking, memory: Memory): { readonly content: Value; readonly proof: Proof } | null;
  /** Returns `sent` with its signature. */
  withSignature?(asking: Asking, signature: Value): Request;
  /** Returns the servers of the next attempt. */
  asks(asking: Asking, memory: Memory, out: Chooser): readonly NodeId[];
  /** The waiting time doubles with each attempt without an answer, at most this often. The default is 0. */
  readonly doublings?: number;
  /** Returns whether `sent` may change the state of the service. */
  changes(asking: Asking): boolean;
  answered(asking: Asking, memory: Memory, input: ReplyInput, out: Chooser): Next;
  /** An attempt or a pause is over. The default is to repeat. */
  late?(asking: Asking, memory: Memory): Next;
  gaveUp?(asking: Asking, memory: Memory): void;
}

const TRY = 0;
const GIVE_UP = 1;
export const clientTimers: readonly string[] = ['try', 'give-up'];

type Out = Effects<never, never, never>;

/** An answer that is believed once its signatures are found valid. Their tokens are those after `after`. */
interface Candidate {
  readonly reply: Answer;
  readonly after: Token;
  readonly left: number;
}

interface Work extends Asking {
  sent: Request;
  awaiting: boolean;
  readonly giveUpAt: number;
  /** The signature that `sent` waits for. 0: none. */
  signing: Token;
  /** The next attempt asks something else, so answers to `sent` do not matter. */
  over: boolean;
  candidate: Candidate | null;
}

/** Rules that call methods of the client that made them. A clone is handed the rule of its original, and must make its own. */
export const boundRules = new WeakSet<object>();

/** Refuses a subclass that overrides one of `methods` and also passes a rule, because that rule would never call the override. */
export function refuseOverrides(
  subclass: { readonly prototype: object },
  base: { readonly prototype: object },
  methods: readonly string[],
  instead: string,
): void {
  const method = methods.find((name) => Reflect.get(subclass.prototype, name) !== Reflect.get(base.prototype, name));
  if (method === undefined) return;
  throw new LightconeError('LC_USAGE', `a client that is given a rule cannot override ${method}: ${instead}`, { method });
}

export class RetryingClient<Config extends RetryConfig, Memory extends object> implements Node<never, never, never> {
  readonly id: NodeId;
  readonly config: Config;
  readonly #rule: ClientRule<Memory>;
  #memory: Memory;
  /** Requests to servers so far, repetitions aside. */
  #composed = 0;
  #token: Token = 0;
  #work: Work | null = null;
  /** Those of `#work`, which is made anew more often. */
  #answers = new Map<NodeId, Reply>();

  constructor(id: NodeId, config: Config, rule: ClientRule<Memory>) {
    this.id = id;
    this.config = config;
    this.#rule = rule;
    this.#memory = { ...rule.memory };
  }

  step(input: Input<never, never>, out: Out): void {
    if (input.kind === 'start') return this.#rule.start?.(this.#memory, out);
    if (input.kind === 'request') return this.#begin(input.request, input.now, out);
    const work = this.#work;
    if (work === null) return;
    switch (input.kind) {
      case 'reply':
        return this.#answered(work, input, out);
      case 'signed':
        if (input.token !== work.signing || this.#rule.withSignature === undefined) return;
        work.sent = this.#rule.withSignature(work, input.signature);
        work.signing = 0;
        return this.#ask(work, input.now, out);
      case 'verified':
        return this.#verified(work, input.token, input.valid, input.now, out);
      case 'timer':
        if (input.timer === GIVE_UP) this.#giveUp(work, input.now, out);
        else if (work.signing === 0) this.#late(work, input.now, out);
    }
  }

  #begin(request: Request, now: number, out: Out): void {
    const refusal = this.#work !== null ? 'LC_OVERLOADED' : (this.#rule.refuses?.(request) ?? null);
    if (refusal !== null) return out.reply(0, { id: request.id, session: request.session, outcome: 'fail', code: refusal });
    const giveUpAt = now + this.config.giveUpUs;
    const work: Work = {
      request,
      sent: request,
      answers: this.#answers,
      tries: 0,
      awaiting: true,
      uncertain: false,
      refusal: 'LC_TIMEOUT',
      giveUpAt,
      signing: 0,
      over: false,
      candidate: null,
    };
    this.#work = work;
    out.timer(GIVE_UP, giveUpAt);
    this.#rule.begin?.(work, this.#memory, out);
    this.#compose(work, now, out);
  }

  #compose(work: Work, now: number, out: Out): void {
    work.sent = this.#rule.compose(work.request, this.#memory, ++this.#composed);
    if (work.answers.size > 0) work.answers.clear();
    work.awaiting = true;
    work.over = false;
    const toSign = this.#rule.toSign?.(work, this.#memory) ?? null;
    if (toSign === null) return this.#ask(work, now, out);
    work.signing = ++this.#token;
    out.sign(work.signing, toSign.content, toSign.proof);
  }

  #ask(work: Work, now: number, out: Out): void {
    work.awaiting = true;
    work.candidate = null;
    for (const server of this.#rule.asks(work, this.#memory, out)) out.request(server, work.sent);
    out.timer(TRY, now + this.config.attemptUs * (1 << Math.min(work.tries, this.#rule.doublings ?? 0)));
  }

  #answered(work: Work, input: ReplyInput, out: Out): void {
    const { reply, now } = input;
    const { sent, signing, over, candidate } = work;
    if (reply.id !== sent.id || reply.session !== sent.session || signing !== 0 || over || candidate !== null) return;
    this.#proceed(work, this.#rule.answered(work, this.#memory, input, out), now, out);
  }

  #late(work: Work, now: number, out: Out): void {
    if (work.awaiting) {
      work.tries++;
      if (this.#rule.changes(work)) work.uncertain = true;
    }
    this.#proceed(work, work.over ? 'compose' : (this.#rule.late?.(work, this.#memory) ?? 'repeat'), now, out);
  }

  #proceed(work: Work, next: Next, now: number, out: Out): void {
    if (next === 'wait') return;
    if (next === 'repeat') return this.#ask(work, now, out);
    if (next === 'compose') return this.#compose(work, now, out);
    if ('pauseUs' in next) {
      work.awaiting = false;
      work.over = next.next === 'compose';
      out.timer(TRY, now + next.pauseUs);
    } else if (next.signed === undefined) this.#finish(work, next.believe, out);
    else {
      work.candidate = { reply: next.believe, after: this.#token, left: next.signed.length };
      for (const { signer, content, signature } of next.signed) out.verify(++this.#token, signer, content, signature, 'signature');
    }
  }

  #verified(work: Work, token: Token, valid: boolean, now: number, out: Out): void {
    const { candidate } = work;
    if (candidate === null || token <= candidate.after) return;
    if (!valid) this.#late(work, now, out);
    else if (candidate.left === 1) this.#finish(work, candidate.reply, out);
    else work.candidate = { ...candidate, left: candidate.left - 1 };
  }

  #giveUp(work: Work, now: number, out: Out): void {
    if (now < work.giveUpAt) return;
    const unknown = work.uncertain || (work.awaiting && this.#rule.changes(work));
    this.#rule.gaveUp?.(work, this.#memory);
    this.#finish(work, { outcome: unknown ? 'info' : 'fail', code: unknown ? 'LC_TIMEOUT' : work.refusal }, out);
  }

  #finish({ request: { id, session } }: Work, reply: Answer, out: Out): void {
    this.#work = null;
    out.timer(TRY, Number.POSITIVE_INFINITY);
    out.timer(GIVE_UP, Number.POSITIVE_INFINITY);
    out.reply(0, { ...reply, id, session });
  }

  clone(): this {
    const made = this.constructor as new (id: NodeId, config: Config, rule: ClientRule<Memory>) => this;
    const copy = new made(this.id, this.config, this.#rule);
    copy.#memory = { ...this.#memory };
    copy.#composed = this.#composed;
    copy.#token = this.#token;
    copy.#answers = new Map(this.#answers);
    copy.#work = this.#work === null ? null : { ...this.#work, answers: copy.#answers };
    return copy;
  }

  encode(w: Writer): void {
    w.value(this.#memory as Value);
    w.uint(this.#composed);
    w.uint(this.#token);
    w.bool(this.#work !== null);
    if (this.#work === null) return;
    const { answers: _, ...rest } = this.#work;
    w.value(rest as unknown as Value);
    w.value([...this.#answers].sort(([a], [b]) => a - b) as unknown as Value);
  }
}
