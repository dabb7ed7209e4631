import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import { text } from 'node:stream/consumers';
import tls from 'node:tls';
import { afterAll, expect, it } from 'vitest';
import { simulateProgram } from '../../../index.ts';
import { ENDINGS, RESPONSES } from '../../../testing/http2/api-cases.ts';
import type { Case } from '../../../testing/http2/bench.ts';
import { runReally, runSimulated } from '../../../testing/http2/compare.ts';
import { serving, writeService } from '../../../testing/scripts.ts';
import { createFolder } from '../../../testing.ts';

afterAll(createFolder());

const CASES = { ...RESPONSES, ...ENDINGS };

it.each(['trailers', 'the client cancels', 'GOAWAY refuses a request that crosses it'])('as on real Node.js: %s', async (title) => {
  const body = CASES[title] as Case;
  expect(await runSimulated(body)).toEqual(await runReally(body));
});

async function post(session: http2.ClientHttp2Session): Promise<object> {
  const request = session.request({ ':method': 'POST', ':path': '/charges' }).end('7');
  const [[headers], [trailers], body] = await Promise.all([once(request, 'response'), once(request, 'trailers'), text(request)]);
  return { protocol: session.alpnProtocol, date: headers.date, status: trailers['grpc-status'], body };
}

it('a stubbed host answers HTTP/2 with and without TLS, and sends a status of gRPC as a trailer', async () => {
  const stub = async (request: Request): Promise<Response> =>
    new Response(`${request.headers.get('host')} ${await request.text()}`, {
      headers: { 'content-type': 'application/grpc', 'grpc-status': '5', connection: 'close' },
    });
  const hosts = { 'https://pay.example': stub, 'http://tax.example': stub };
  const answers = await simulateProgram({ services: { api: { entry: writeService(serving()) } }, hosts }, async () => {
    const socket = net.connect(443, 'pay.example');
    await once(socket, 'connect');
    const createConnection = (): net.Socket => tls.connect({ socket, servername: 'pay.example', ALPNProtocols: ['h2'] });
    return [
      await post(http2.connect('https://pay.example')),
      await post(http2.connect('https://pay.example', { createConnection })),
      await post(http2.connect('http://tax.example')),
    ];
  });
  const common = { date: expect.stringContaining('01 Jan 2030'), status: '5' };
  expect(answers).toEqual([
    { ...common, protocol: 'h2', body: 'pay.example:443 7' },
    { ...common, protocol: 'h2', body: 'pay.example:443 7' },
    { ...common, protocol: 'h2c', body: 'tax.example:80 7' },
  ]);
});
