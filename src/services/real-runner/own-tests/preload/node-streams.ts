/** Reads the requests and responses of `node:http`, and Fastify's imitations of them, without the application noticing. */
import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import type { ReportResponse } from './gate.ts';

export interface StreamReader {
  /** Resolves with the whole body, which stays in the stream. */
  peekBody(incoming: Readable): Promise<Buffer>;
  takeBody(incoming: Readable): Promise<Buffer>;
  watchResponse(outgoing: ServerResponse, report: ReportResponse, routeOf: () => string | undefined): void;
}

export function createStreamReader(): StreamReader {
  const mostResponseBytes = 1 << 20;
  const bytesOf = (chunk: unknown, encoding: unknown): Buffer =>
    typeof chunk === 'string'
      ? Buffer.from(chunk, typeof encoding === 'string' && Buffer.isEncoding(encoding) ? encoding : 'utf8')
      : Buffer.from(ArrayBuffer.isView(chunk) ? (chunk as Uint8Array) : []);

  const peekBody: StreamReader['peekBody'] = (incoming) =>
    new Promise((resolve) => {
      const { push } = incoming;
      const chunks: Buffer[] = [];
      incoming.push = (chunk, encoding) => {
        if (chunk === null) resolve(Buffer.concat(chunks));
        else chunks.push(bytesOf(chunk, encoding));
        push.call(incoming, chunk, encoding);
        // Nothing reads the stream yet, so backpressure would never end.
        return true;
      };
    });

  const watchResponse: StreamReader['watchResponse'] = (outgoing, report, routeOf) => {
    const chunks: Buffer[] = [];
    const given: IncomingHttpHeaders = {};
    let size = 0;
    const headersNow = (): IncomingHttpHeaders => {
      const entries = Object.entries({ ...outgoing.getHeaders(), ...given });
      return Object.fromEntries(entries.map(([name, value]) => [name.toLowerCase(), Array.isArray(value) ? value : String(value)]));
    };
    const finish = (status: number): void => report({ status, headers: headersNow(), route: routeOf() }, Buffer.concat(chunks));
    const collect = (chunk: unknown, encoding: unknown): void => {
      if (size > mostResponseBytes) return;
      const bytes = bytesOf(chunk, encoding);
      chunks.push(bytes);
      size += bytes.length;
    };
    const before = (name: 'writeHead' | 'write' | 'end', observe: (...args: unknown[]) => void): void => {
      const original = outgoing[name];
      outgoing[name] = (...args: unknown[]) => {
        observe(...args);
        return Reflect.apply(original, outgoing, args);
      };
    };
    before('writeHead', (status, ...rest) => {
      Object.assign(given, ...rest.filter((each) => typeof each === 'object' && !Array.isArray(each)));
      if (String(headersNow()['content-type']).includes('event-stream')) finish(Number(status));
    });
    before('write', collect);
    before('end', (chunk, encoding) => {
      collect(chunk, encoding);
      finish(outgoing.statusCode);
    });
    outgoing.once('close', () => finish(0));
  };

  return { peekBody, takeBody: async (incoming) => Buffer.concat(await incoming.toArray()), watchResponse };
}
