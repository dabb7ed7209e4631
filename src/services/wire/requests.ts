/** The requests that a service sends, as far as faults are aimed at them. */
import { HttpReader } from './http-reader.ts';
import { patternOfPath, withoutValuesAsFormerly } from './values.ts';

/** Each kind in words, with those first at which a fault most often shows a bug. */
export const requestKinds = {
  commit: 'a commit',
  lock: 'a lock',
  job: 'fetching a job',
  call: 'an outside call',
  script: 'a script',
  write: 'a write',
  begin: 'the start of a transaction',
  subscribe: 'a subscription',
  read: 'a read',
  login: 'a login',
  connect: 'connecting',
} as const;

export type RequestKind = keyof typeof requestKinds;

export interface ServiceRequest {
  readonly kind: RequestKind;
  /** The same for all requests from one place in the code: values are left out. */
  readonly statement: string;
  /** The statement by which the saved runs of earlier releases know it, if that is another. */
  readonly formerStatement?: string;
}

/** A request that a stubbed host has answered. */
export interface HostRequest {
  readonly method: string;
  /** With the query. */
  readonly path: string;
  /** Names are in lower case. */
  readonly headers: { readonly [name: string]: string };
  /** Parsed if it is JSON, otherwise the text. */
  readonly body: unknown;
  readonly status: number;
  /** The body of the response, in the same form. */
  readonly answer: unknown;
  /** The host carried the request out, but the service never got the response. */
  readonly lost: boolean;
}

/** The name of the mail server, which is no node. */
export const MAIL = 'mail';

/** Reads what one connection carries. */
export interface RequestReader {
  /** The request that begins with these bytes. Null: they continue an earlier one, or are not understood. */
  read(data: Buffer): ServiceRequest | null;
  /** Whether these bytes of the server end an answer. Absent: all do. */
  endsAnswer?(data: Buffer): boolean;
}

const LONGEST_STATEMENT = 120;

/** Keeps the start and the end of a long statement. */
const shortened = (text: string): string =>
  text.length <= LONGEST_STATEMENT ? text : `${text.slice(0, LONGEST_STATEMENT / 2)}...${text.slice(-LONGEST_STATEMENT / 2)}`;

export function createRequest(kind: RequestKind, text: string, formerText: string): ServiceRequest {
  const [statement, formerStatement] = [shortened(text), shortened(formerText)];
  return statement === formerStatement ? { kind, statement } : { kind, statement, formerStatement };
}

/** The request as the saved runs of earlier releases know it. */
export const asFormerly = ({ kind, statement, formerStatement = statement }: ServiceRequest): ServiceRequest => ({
  kind,
  statement: formerStatement,
});

/** Of several requests that are sent together, the one that matters most. */
export function mostImportant(requests: readonly ServiceRequest[]): ServiceRequest | null {
  const order = Object.keys(requestKinds);
  return requests.toSorted((a, b) => order.indexOf(a.kind) - order.indexOf(b.kind))[0] ?? null;
}

/** For connections to hosts and to other services. */
export class HttpRequests implements RequestReader {
  #reader = new HttpReader(0);

  read(data: Buffer): ServiceRequest | null {
    let progress = this.#reader.sent(data);
    // Outside a body, a write that begins like a request is one, whatever came before it: a proxy's handshake, or a head without an end.
    if (!progress.some(({ isFirst, request }) => isFirst || request.headers.size > 0) && /[A-Z]{3}/.test(data.toString('latin1', 0, 3))) {
      const reader = new HttpReader(0);
      progress = reader.sent(data);
      if (progress.length > 0) this.#reader = reader;
    }
    this.#reader.skipResponses();
    const begun = progress.find(({ isFirst }) => isFirst);
    if (begun === undefined) return null;
    const [method, path = ''] = begun.request.line.split(/[ ?]/);
    return createRequest('call', `${method} ${patternOfPath(path)}`, `${method} ${withoutValuesAsFormerly(path)}`);
  }
}
