/** The calls of HTTP/2, gRPC and Connect as text. Headers are left out, because they hold credentials. */
import { createRequest, type ServiceRequest } from '../requests.ts';
import { patternOfPath } from '../values.ts';
import type { Http2Call, Message } from './calls.ts';
import { ErrorCode } from './frames.ts';
import { type GrpcStatus, grpcStatusOf } from './grpc-status.ts';
import { decodeProtobuf, protobufInWords } from './protobuf.ts';

/** Stands where other requests have their HTTP method, which is always POST. */
export const GRPC = 'gRPC';

const ENVELOPE_BYTES = 5;
const COMPRESSED = 1;
/** The last envelope of a stream of Connect or gRPC-Web holds its trailers. */
const TRAILERS = 0x82;
const MOST_MESSAGES = 20;

const typeOf = ({ headers }: Message): string => headers.get('content-type') ?? '';
const isGrpc = ({ request }: Http2Call): boolean => /^application\/grpc(?!-web)/.test(typeOf(request));
const isRpc = ({ request }: Http2Call): boolean =>
  request.headers.has('connect-protocol-version') || /^application\/(grpc|connect\+)/.test(typeOf(request));

export function methodAndPathOf(call: Http2Call): { readonly command: string; readonly path: string } {
  const { headers } = call.request;
  return { command: isGrpc(call) ? GRPC : String(headers.get(':method')), path: headers.get(':path') ?? '/' };
}

/** `gRPC /shop.v1.Orders/Place`, or `PUT /notes/1?draft`. */
export const requestLineOf = (call: Http2Call): string => Object.values(methodAndPathOf(call)).join(' ');

/** The call as faults are aimed at it. The name of a method has no values, whatever it looks like. */
export function requestOfCall(call: Http2Call): ServiceRequest {
  const { command, path } = methodAndPathOf(call);
  const statement = `${command} ${isRpc(call) ? path.split('?', 1)[0] : patternOfPath(path)}`;
  return createRequest('call', statement, statement);
}

function messageInWords(bytes: Buffer, isProtobuf: boolean): string {
  if (!isProtobuf) return bytes.toString();
  const message = decodeProtobuf(bytes);
  return message === null ? `(${bytes.length} bytes)` : protobufInWords(message);
}

/** The messages of gRPC, each behind its flags and its length. */
function envelopesInWords(body: Buffer, isProtobuf: boolean): string {
  const words: string[] = [];
  for (let start = 0; start + ENVELOPE_BYTES <= body.length; ) {
    if (words.length === MOST_MESSAGES) return `${words.join(' ')} ...`;
    const [flags, length] = [body.readUInt8(start), body.readUInt32BE(start + 1)];
    const bytes = body.subarray(start + ENVELOPE_BYTES, start + ENVELOPE_BYTES + length);
    if ((flags & COMPRESSED) !== 0) words.push(`(${length} bytes, compressed)`);
    else if (bytes.length < length) words.push(`(${length} bytes)`);
    else if ((flags & TRAILERS) === 0) words.push(messageInWords(bytes, isProtobuf));
    else if (bytes.includes('"error"')) words.push(bytes.toString());
    start += ENVELOPE_BYTES + length;
  }
  return words.join(' ');
}

/** A body of that content type, if it is one of gRPC or Connect that is no plain text. */
export function rpcBodyInWords(type: string, body: Buffer): string | null {
  if (/^application\/(grpc(?!-web-text)|connect\+)/.test(type)) return envelopesInWords(body, !type.includes('json'));
  return /^application\/(x-)?proto(buf)?\b/.test(type) ? messageInWords(body, true) : null;
}

/** `body` may be a piece of the message's. */
export function bodyInWords(message: Message, body = message.body): string {
  if ((message.headers.get('content-encoding') ?? 'identity') !== 'identity') return '';
  return rpcBodyInWords(typeOf(message), body) ?? body.toString();
}

function grpcStatusIn({ response }: Http2Call): GrpcStatus | undefined {
  const code = response.headers.get('grpc-status');
  return code === undefined ? undefined : (grpcStatusOf(Number(code)) ?? 'UNKNOWN');
}

export function grpcMessageIn({ response }: Http2Call): string {
  const encoded = response.headers.get('grpc-message') ?? '';
  return encoded.replace(/(%[0-9a-f]{2})+/gi, (escapes) => Buffer.from(escapes.replaceAll('%', ''), 'hex').toString());
}

export const errorCodeInWords = (code: number | undefined): string =>
  Object.entries(ErrorCode).find(([, number]) => number === code)?.[0] ?? String(code);

export function hasFailed(call: Http2Call): boolean {
  if (call.end !== null && call.end !== 'answered') return true;
  return (grpcStatusIn(call) ?? 'OK') !== 'OK' || Number(call.response.headers.get(':status')) >= 400;
}

/** `OK`, `NOT_FOUND: no such order`, `200`, or how it ended without an answer. Empty for a call of gRPC that goes on. */
export function statusInWords(call: Http2Call): string {
  if (call.end === 'cancelled') return 'cancelled by the client';
  if (call.end === 'refused') return 'refused by GOAWAY';
  if (call.end === 'reset') return `reset by the server (${errorCodeInWords(call.resetCode)})`;
  const status = grpcStatusIn(call);
  if (status !== undefined) return status === 'OK' || grpcMessageIn(call) === '' ? status : `${status}: ${grpcMessageIn(call)}`;
  const code = call.response.headers.get(':status') ?? '';
  return isGrpc(call) && code === '200' ? '' : code;
}

/** Null while the server has said nothing that tells how the call goes. */
export function responseInWords(call: Http2Call): string | null {
  const [status, body] = [statusInWords(call), bodyInWords(call.response)];
  if (status === '') return body === '' ? null : `no status yet, after ${body}`;
  if (body === '') return status;
  return /^(OK|\d+)$/.test(status) ? `${status} ${body}` : `${status}, after ${body}`;
}
