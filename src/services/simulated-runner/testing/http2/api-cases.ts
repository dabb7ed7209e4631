/** For tests: small uses of `node:http2`, whose events must be the same on real Node.js and in the simulator. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import http from 'node:http';
import http2, { type ServerHttp2Stream } from 'node:http2';
import { duplexPair } from 'node:stream';
import { promisify } from 'node:util';
import type { Bench, Cases } from './bench.ts';

const POST = { ':method': 'POST' };
const { NGHTTP2_CANCEL, NGHTTP2_INTERNAL_ERROR, NGHTTP2_NO_ERROR, NGHTTP2_REFUSED_STREAM } = http2.constants;
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const closed = (emitter: NodeJS.EventEmitter): Promise<unknown> => new Promise((resolve) => emitter.once('close', resolve));

function answer(stream: ServerHttp2Stream): void {
  stream.respond();
  stream.end('answer');
}

/** One request, which is open on both sides. */
async function openStream(bench: Bench) {
  const server = await bench.serve((stream) => bench.read('server', stream).respond());
  const client = await bench.connect();
  const request = bench.request(client, POST);
  const [stream] = (await once(server, 'stream')) as [ServerHttp2Stream];
  await bench.settle();
  return { server, client, request, stream, session: stream.session as http2.ServerHttp2Session };
}

type OpenStream = Awaited<ReturnType<typeof openStream>>;

const whileOpen = (actions: { readonly [title: string]: (open: OpenStream, bench: Bench) => unknown }): Cases =>
  Object.fromEntries(Object.entries(actions).map(([title, act]) => [title, async (bench) => act(await openStream(bench), bench)]));

const answering = (handlers: { readonly [title: string]: (stream: ServerHttp2Stream, bench: Bench) => unknown }): Cases =>
  Object.fromEntries(
    Object.entries(handlers).map(([title, handle]) => [
      title,
      async (bench) => {
        await bench.serve((stream) => handle(stream, bench));
        const client = await bench.connect();
        client.on('stream', (pushed) => bench.read('client', bench.watch('client', 'pushed', pushed)));
        await closed(bench.request(client));
      },
    ]),
  );

export const RESPONSES: Cases = answering({
  'a response with a body': answer,
  'a response without a body': (stream) => stream.respond({ ':status': 404 }, { endStream: true }),
  'status 204': (stream) => stream.respond({ ':status': 204 }),
  'writes in several encodings': (stream) =>
    stream.end(String([stream.write('é', 'latin1'), stream.write(''), stream.write('6869', 'hex')])),
  'a response of a megabyte': (stream) => stream.end(Buffer.alloc(2 ** 20)),
  'informational headers': (stream) => [stream.additionalHeaders({ ':status': 103, link: '</a>' }), answer(stream)],
  'sensitive, repeated and invalid headers': (stream) =>
    stream.respond(
      { a: ['1', '2'], b: 'x\ny', c: ' x', d: 'é€', e: 's', cookie: 'a=1', [http2.sensitiveHeaders]: ['e'] },
      { endStream: true },
    ),
  'a header with a NUL': (stream) => stream.respond({ a: 'x\0y' }, { endStream: true }),
  'headers that need CONTINUATION': (stream) => stream.respond({ a: '~'.repeat(40_000) }, { endStream: true }),
  'headers that are too large to send': (stream) => stream.respond({ a: 'x'.repeat(70_000) }, { endStream: true }),
  'too many headers': (stream) => stream.respond({ a: Array(200).fill('x') }, { endStream: true }),
  'a wrong content-length': (stream) => [stream.respond({ 'content-length': 9 }), stream.end('short')],
  trailers(stream) {
    stream.respond({}, { waitForTrailers: true });
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end('answer');
  },
  'empty trailers': (stream) => [stream.respond({}, { waitForTrailers: true }), stream.end('answer')],
  'a refused stream': (stream) => stream.close(NGHTTP2_REFUSED_STREAM),
  'a stream that is closed without a response': (stream) => stream.close(),
  'a stream that is destroyed after a write': (stream) => [stream.write('part'), stream.destroy(new Error('broken'))],
  'a session that is destroyed in the handler': (stream) => stream.session?.destroy(),
  'a session that is closed in the handler': (stream) => [stream.session?.close(), answer(stream)],
  'a push': (stream, bench) => [
    stream.pushStream({ ':path': '/pushed' }, (_, pushed) => answer(bench.watch('server', 'pushed', pushed))),
    answer(stream),
  ],
  'a part of a file': (stream) => stream.respondWithFile(import.meta.filename, {}, { offset: 4, length: 9 }),
  'a missing file': (stream) =>
    stream.respondWithFile('/missing', {}, { onError: () => stream.respond({ ':status': 404 }, { endStream: true }) }),
});

export const ENDINGS: Cases = whileOpen({
  'the client cancels': ({ request }) => request.close(NGHTTP2_CANCEL),
  'the client closes its stream': ({ request }) => request.close(),
  'the client destroys its stream': ({ request }) => request.destroy(new Error('given up')),
  'the client destroys its session': ({ client }) => client.destroy(),
  'the client destroys its session with an error': ({ client }) => client.destroy(new Error('given up')),
  'the server resets the stream': ({ stream }) => stream.close(NGHTTP2_INTERNAL_ERROR),
  'the server ends first': async ({ stream, request }, bench) => [stream.end('early'), await bench.settle(), request.end('late')],
  'the server destroys its session with a code': ({ session }) => session.destroy(undefined, 11),
  'the server sends GOAWAY with an error': ({ session }) => session.goaway(2, 0, Buffer.from('why')),
  async 'a closed session finishes its streams, and takes no more'({ client, session, stream, request }, bench) {
    session.close();
    await bench.settle();
    bench.attempt('client', () => bench.request(client).pending);
    request.end('last');
    await bench.settle();
    stream.end('done');
  },
  async 'GOAWAY refuses a request that crosses it'({ client, session }, bench) {
    session.goaway(NGHTTP2_NO_ERROR, 1);
    bench.request(client);
  },
  async 'a stream and a session time out'({ request, session }) {
    request.setTimeout(20);
    session.setTimeout(20);
    await sleep(80);
  },
  async 'the states of sessions and streams'({ client, request, session, stream }, bench) {
    request.end('abc');
    await bench.settle();
    const withoutTables = (state: object): object => ({ ...state, deflateDynamicTableSize: 0, inflateDynamicTableSize: 0 });
    bench.log('client', withoutTables(client.state), request.state, client.alpnProtocol, client.encrypted);
    bench.log('server', withoutTables(session.state), stream.state, session.localSettings, session.remoteSettings);
  },
  'pings are answered, up to their limit'({ client }, bench) {
    for (let i = 0; i < 11; i++)
      bench.attempt('client', () =>
        client.ping(Buffer.from(`ping ${100 + i}`), (error, _, payload) => bench.log('client', error, payload)),
      );
  },
  'a ping is canceled with its session': ({ client }, bench) => [
    client.ping(Buffer.from('12345678'), (error) => bench.log('client', error)),
    client.destroy(),
  ],
  'settings change': ({ client }, bench) =>
    client.settings({ initialWindowSize: 100, headerTableSize: 0, enablePush: false }, (error, now) => bench.log('client', error, now)),
  'too many settings wait': ({ client }) => Array.from({ length: 11 }, () => client.settings({})),
  'ALTSVC and ORIGIN'({ client, session }) {
    client.on('altsvc', Object);
    session.altsvc('h2=":81"', 1);
    session.altsvc('h2=":82"', 'https://shop.example');
    session.origin('https://shop.example');
  },
  async 'a stream that is not read holds its writer back'({ request, stream }, bench) {
    stream.pause();
    request.write(Buffer.alloc(300_000), () => bench.log('client', 'written'));
    await sleep(20);
    await bench.settle();
    bench.log('client', 'resumed');
    stream.resume();
    await once(request.end(), 'finish');
  },
  async 'the window of the connection grows and shrinks'({ client, session }, bench) {
    for (const size of [1_000_000, 20, 70_000]) {
      client.setLocalWindowSize(size);
      await bench.settle();
      bench.log('client', client.state.effectiveLocalWindowSize, client.state.localWindowSize, session.state.remoteWindowSize);
    }
  },
  'stream ids run out'({ client }, bench) {
    Reflect.get(client, 'setNextStreamID').call(client, 2 ** 31 - 1);
    bench.request(client);
    bench.request(client);
  },
});

export const SESSIONS: Cases = {
  async 'an upload is echoed through small windows'(bench) {
    await bench.serve((stream) => stream.pipe(stream), { settings: { initialWindowSize: 1000 } });
    await closed(bench.request(await bench.connect({ settings: { initialWindowSize: 777 } }), POST).end(Buffer.alloc(100_000)));
  },
  async 'requests wait for maxConcurrentStreams'(bench) {
    await bench.serve((stream) => void bench.settle().then(() => answer(stream)), { settings: { maxConcurrentStreams: 1 } });
    const client = await bench.connect();
    await Promise.all([1, 2, 3].map(() => closed(bench.request(client))));
  },
  async 'a request is canceled while it waits'(bench) {
    await bench.serve(undefined, { settings: { maxConcurrentStreams: 1 } });
    const client = await bench.connect();
    const [first, second] = [bench.request(client), bench.request(client)];
    second.close(NGHTTP2_CANCEL);
    await bench.settle();
    first.close(NGHTTP2_CANCEL);
  },
  async 'a request with headers that are too large'(bench) {
    await bench.serve(answer);
    bench.request(await bench.connect(), { a: 'x'.repeat(70_000) });
  },
  async 'a request above maxHeaderListSize'(bench) {
    await bench.serve(answer, { settings: { maxHeaderListSize: 200 } });
    bench.request(await bench.connect(), { a: 'x'.repeat(300) });
  },
  async 'a session above maxSessionMemory rejects requests'(bench) {
    await bench.serve((stream) => stream.end(Buffer.alloc(2_000_000)), { maxSessionMemory: 1 });
    const client = await bench.connect();
    client.request().on('error', Object);
    await bench.settle();
    await closed(bench.request(client));
  },
  async 'HEAD, and a request with trailers'(bench) {
    await bench.serve((stream) => bench.read('server', stream).on('end', () => stream.respond({}, { endStream: true })));
    const client = await bench.connect();
    await closed(bench.request(client, { ':method': 'HEAD', authorization: 'secret' }));
    await bench.settle();
    const request = bench.request(client, POST, { waitForTrailers: true });
    request.on('wantTrailers', () => request.sendTrailers({ sum: '1' })).end('body');
  },
  async 'CONNECT and extended CONNECT'(bench) {
    await bench.serve((stream) => stream.pipe(stream), { settings: { enableConnectProtocol: true } });
    // Without the option, real Node.js takes the ids that another session has left in a shared buffer.
    const client = await bench.connect({ remoteCustomSettings: [] });
    await closed(bench.request(client, { ':method': 'CONNECT', ':authority': 'shop:1' }).end('tunnel'));
    await bench.settle();
    bench.request(client, { ':method': 'CONNECT', ':protocol': 'websocket' }).end('socket');
  },
  async 'custom settings'(bench) {
    await bench.serve(undefined, { remoteCustomSettings: [55], settings: { customSettings: { 77: 1 } } as http2.Settings });
    await bench.connect({ remoteCustomSettings: [77], settings: { customSettings: { 55: 2, 66: 3 } } as http2.Settings });
  },
  async 'an abort signal'(bench) {
    await bench.serve();
    const controller = new AbortController();
    bench.request(await bench.connect(), POST, { signal: controller.signal });
    await bench.settle();
    controller.abort();
  },
  async 'the compatibility API, with 100-continue and trailers'(bench) {
    const server = await bench.serve();
    server.on('request', (request, response) =>
      bench.read('server', request).on('end', () => {
        response.addTrailers({ sum: '1' });
        response.writeHead(201, { 'set-cookie': ['a', 'b'] }).end(request.url);
      }),
    );
    const request = bench.request(await bench.connect(), { ...POST, ':path': '/orders', expect: '100-continue' });
    request.on('continue', () => request.end('body'));
  },
  async 'callbacks keep the async context of their request'(bench) {
    const context = new AsyncLocalStorage<string>();
    await bench.serve(answer);
    const client = await context.run('session', () => bench.connect());
    const request = context.run('request', () => client.request());
    for (const event of ['response', 'data', 'end', 'close']) request.on(event, () => bench.log('client', event, context.getStore()));
  },
};

/** These depend on the sockets themselves. */
export const SOCKETS: Cases = {
  async 'the promise of a connection, and a graceful close'(bench) {
    await bench.serve(answer);
    const client = await promisify(http2.connect)(`http://127.0.0.1:${bench.port}`);
    await bench.settle();
    await closed(bench.request(client as http2.ClientHttp2Session));
    await new Promise<void>((resolve) => (client as http2.ClientHttp2Session).close(resolve));
  },
  async 'server.close ends idle sessions'(bench) {
    const server = await bench.serve();
    await bench.connect();
    server.close(() => bench.log('server', 'closed'));
  },
  async 'nobody listens'(bench) {
    const server = await bench.serve();
    await new Promise((resolve) => server.close(resolve));
    bench.request(bench.beginConnecting());
  },
  async 'the socket is reset'(bench) {
    const server = await bench.serve();
    server.on('connection', (socket) => server.on('stream', () => socket.resetAndDestroy()));
    bench.request(await bench.connect());
  },
  async 'the socket is closed'(bench) {
    const server = await bench.serve();
    server.on('connection', (socket) => server.on('stream', () => socket.destroy()));
    bench.request(await bench.connect());
  },
  async 'the server speaks HTTP/1.1'(bench) {
    await bench.listen(http.createServer());
    bench.request(bench.beginConnecting());
  },
  async 'a session on any duplex stream'(bench) {
    const [near, far] = duplexPair();
    http2.performServerHandshake(far).on('stream', answer).on('error', Object);
    await closed(bench.request(await bench.connect({ createConnection: () => near })));
  },
};
