/** A recording as data: requests in their order, each with its answer and with what it has changed. */
import { isUtf8 } from 'node:buffer';
import type { Mail } from '../experiments/index.ts';

/** The name is in lower case. */
export type Header = readonly [name: string, value: string];

export interface Message {
  readonly headers: readonly Header[];
  readonly body: string;
  /** The bytes are not UTF-8, so `body` has one character for each. */
  readonly isBinary: boolean;
}

export interface RequestMessage extends Message {
  readonly method: string;
  /** Such as `http://localhost:3000`. */
  readonly origin: string;
  /** With the query. */
  readonly path: string;
}

export interface ResponseMessage extends Message {
  readonly status: number;
}

export const EFFECT_KINDS = ['insert', 'update', 'delete', 'cache', 'call', 'mail'] as const;

export interface Effect {
  /** `cache` is a key of Redis that expires. */
  readonly kind: (typeof EFFECT_KINDS)[number];
  /** A table, a pattern of keys, a host, or `mail`. */
  readonly place: string;
}

export interface RecordedMail extends Pick<Mail, 'to' | 'subject' | 'text' | 'links'> {
  /** Absent for SMTP. `api` is a mail or SMS in an outside call, and `call` is any outside call, with its route as the subject. */
  readonly via?: 'api' | 'call';
}

export interface Entry {
  readonly startedMs: number;
  readonly request: RequestMessage;
  /** The request with the other values and encodings that the service may have for its placeholders. They are never saved. */
  readonly alternatives?: readonly RequestMessage[];
  /** The variables whose values were filled into the request. They are never saved. */
  readonly variables?: readonly string[];
  /** Their values, which are not varied, because a report could no longer hide them. They are never saved. */
  readonly filledValues?: readonly string[];
  /** On a private copy: the values that this request's statements used to look up rows and keys. They are never saved. */
  readonly lookedUpValues?: readonly string[];
  readonly response: ResponseMessage;
  /** Absent if they were not observed, as in the HAR file of a browser. */
  readonly effects?: readonly Effect[] | undefined;
  /** What was sent between this request and the next. */
  readonly mail: readonly RecordedMail[];
  /** Kept in the file, so that the names of findings last. */
  readonly name?: string | undefined;
  /** The digest of the command of `--run` that has sent it. */
  readonly client?: string | undefined;
  /** The services that took jobs from a shared queue in the session that recorded it. */
  readonly queueConsumers?: readonly string[];
}

export interface TestCommand {
  readonly command: string;
  /** Relative to the folder of the recording. */
  readonly cwd: string;
}

export interface Recording {
  readonly entries: readonly Entry[];
  /** What the recorder has seen and could not record. */
  readonly notTested: readonly string[];
  /** Present if the requests are those of the project's own tests, which are then run again for each search. */
  readonly tests?: TestCommand | undefined;
}

export const headerOf = ({ headers }: Message, name: string): string | undefined => headers.find(([each]) => each === name)?.[1];

export const contentTypeOf = (message: Message): string => headerOf(message, 'content-type') ?? '';

export const bytesOf = ({ body, isBinary }: Message): Buffer => Buffer.from(body, isBinary ? 'latin1' : 'utf8');

export function bodyOf(bytes: Buffer): Pick<Message, 'body' | 'isBinary'> {
  const isBinary = !isUtf8(bytes);
  return { body: bytes.toString(isBinary ? 'latin1' : 'utf8'), isBinary };
}

/** From the headers of Node.js. */
export const listHeaders = (headers: { readonly [name: string]: string | number | readonly string[] | undefined }): readonly Header[] =>
  Object.entries(headers).flatMap(([name, value = []]) => [value].flat().map((each): Header => [name.toLowerCase(), String(each)]));

export const pathnameOf = (address: string): string => address.replace(/^\w+:\/\/[^/?#]*/, '').split(/[?#]/, 1)[0] || '/';

/** Without the query, which may hold a token. */
export const describeRequest = ({ method, path }: RequestMessage): string =>
  `${method} ${pathnameOf(path).replace(/(?<=^.{100}).+/s, '...')}`;
