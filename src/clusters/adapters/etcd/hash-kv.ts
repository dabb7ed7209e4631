/** etcd's `Maintenance.HashKV` over gRPC. The JSON gateway of 3.4 and 3.5 does not offer it: its path there belongs to `Hash`. */
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { isIPv6 } from 'node:net';
import { decode, encodeFrame } from '../../../libraries/store/etcd/index.ts';
import { HashKvRequest, HashKvResponse } from '../../../libraries/store/messages/index.ts';
import { codeOf } from '../completion.ts';
import { type Destination, tlsFailure, tlsOptions } from '../tls.ts';

/** Hashes are comparable only if both revisions are equal. */
export interface KeyValueHash {
  readonly hash: number;
  readonly revision: number;
  readonly compactRevision: number;
}

/** A flag for compression, and the length of the message. */
const FRAME_BYTES = 5;
const MAX_BYTES = 4096;

function hashIn(frame: Buffer, revision: number): KeyValueHash | string {
  try {
    const { header, hash = 0, compact_revision: compactRevision = 0 } = decode(HashKvResponse, frame.subarray(FRAME_BYTES));
    return header?.revision === undefined ? 'NOT_ETCD' : { hash, revision: revision || header.revision, compactRevision };
  } catch {
    return 'NOT_ETCD';
  }
}

/** Returns the hash up to `revision` (0: the newest), or the code of the error. An empty `token` is not sent. */
export function hashKv(
  { host, port, tls }: Destination,
  revision: number,
  token: string,
  timeoutMs: number,
): Promise<KeyValueHash | string> {
  return new Promise((resolve) => {
    const origin = `${tls === undefined ? 'http' : 'https'}://${isIPv6(host) ? `[${host}]` : host}:${port}`;
    const session = connect(origin, tls === undefined ? {} : tlsOptions(host, tls));
    const end = (result: KeyValueHash | string): void => {
      clearTimeout(timer);
      session.destroy();
      resolve(result);
    };
    const fail = (error: NodeJS.ErrnoException): void => end(tlsFailure(error) ?? error.code ?? 'ERROR');
    // A comparison in the background must not keep the process alive.
    const timer = setTimeout(() => end('LC_TIMEOUT'), timeoutMs).unref();
    session.on('error', fail).unref();
    const path = '/etcdserverpb.Maintenance/HashKV';
    const login = token === '' ? {} : { token };
    const stream = session.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc', te: 'trailers', ...login });
    let frame = Buffer.alloc(0);
    const checkStatus = ({ 'grpc-status': status = '0', 'grpc-message': message = '' }: IncomingHttpHeaders): void => {
      if (status !== '0') end(codeOf(String(message)));
    };
    stream.on('response', checkStatus).on('trailers', checkStatus).on('error', fail);
    stream.on('data', (piece: Buffer) => {
      frame = Buffer.concat([frame, piece]);
      if (frame.length > MAX_BYTES) end('NOT_ETCD');
    });
    stream.on('close', () => end(hashIn(frame, revision)));
    stream.end(encodeFrame(HashKvRequest, { revision }));
  });
}
