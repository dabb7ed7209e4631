/** Sends a request with the headers that it was recorded with. `fetch` would add some and replace others. */
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { brotliCompressSync, brotliDecompressSync, deflateSync, gzipSync, unzipSync } from 'node:zlib';
import { bodyOf, bytesOf, listHeaders, type RequestMessage, type ResponseMessage } from '../entry.ts';

/** These describe a connection, or would keep the body of the answer from being read. */
const NOT_SENT = /^(connection|keep-alive|transfer-encoding|te|upgrade|expect|content-length|accept-encoding|if-modified-since)$/;
const COMPRESSORS = new Map<string, (bytes: Buffer) => Buffer>([
  ['gzip', gzipSync],
  ['deflate', deflateSync],
  ['br', brotliCompressSync],
]);
const LONGEST_BODY = 1 << 28;

/** Some services compress their answers unasked. */
export function responseOf({ statusCode = 0, headers }: Pick<IncomingMessage, 'statusCode' | 'headers'>, bytes: Buffer): ResponseMessage {
  const { 'content-encoding': encoding, ...others } = headers;
  try {
    const plain =
      encoding === undefined ? bytes : (encoding === 'br' ? brotliDecompressSync : unzipSync)(bytes, { maxOutputLength: LONGEST_BODY });
    return { status: statusCode, headers: listHeaders(others), ...bodyOf(plain) };
  } catch {
    return { status: statusCode, headers: listHeaders(headers), ...bodyOf(bytes) };
  }
}

/** A compressed body is kept as its text, so that its values and secrets are seen. `sendRequest` compresses it again. */
export const requestBodyOf = (headers: IncomingMessage['headers'], bytes: Buffer): ReturnType<typeof bodyOf> => {
  const { body, isBinary } = responseOf({ headers }, bytes);
  return isBinary ? bodyOf(bytes) : { body, isBinary };
};

/** `url` is the address of an instance. Rejects if no whole answer comes. */
export function sendRequest(url: string, request: RequestMessage, timeoutMs?: number): Promise<ResponseMessage> {
  const { method } = request;
  const path = request.path.replace(/[^\x21-\xff]+/g, (text) => encodeURIComponent(Buffer.from(text).toString()));
  const headers = new Map<string, string>();
  for (const [name, value] of request.headers)
    if (!NOT_SENT.test(name) && !(name === 'if-none-match' && method === 'GET'))
      headers.set(name, [headers.get(name) ?? [], value].flat().join(', '));
  const compress = request.isBinary ? undefined : COMPRESSORS.get(headers.get('content-encoding') ?? '');
  const body = compress?.(bytesOf(request)) ?? bytesOf(request);
  if (body.length > 0) headers.set('content-length', String(body.length));
  return new Promise((resolve, reject) => {
    const options = { method, path, headers: Object.fromEntries(headers), agent: false, maxHeaderSize: 1 << 20, timeout: timeoutMs };
    const outgoing = httpRequest(url, options, (incoming) => {
      const chunks: Buffer[] = [];
      incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
      incoming.on('error', reject).on('end', () => resolve(responseOf(incoming, Buffer.concat(chunks))));
    });
    outgoing.on('timeout', () => outgoing.destroy(new Error(`none came in ${(timeoutMs ?? 0) / 1000} s`)));
    outgoing.on('error', reject).end(body);
  });
}
