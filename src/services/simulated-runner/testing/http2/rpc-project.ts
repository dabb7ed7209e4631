/** For tests: the files of a project with services of `@grpc/grpc-js` and Connect. */

export const RPC_DEPENDENCIES = {
  '@bufbuild/protobuf': '2.17.0',
  '@connectrpc/connect': '2.1.2',
  '@connectrpc/connect-node': '2.1.2',
  '@grpc/grpc-js': '1.14.7',
  '@opentelemetry/api': '1.10.0',
  '@opentelemetry/exporter-trace-otlp-grpc': '0.301.0',
  '@opentelemetry/sdk-trace-base': '2.12.1',
};

const GRPC = `import grpc from '@grpc/grpc-js';
const [serialize, deserialize] = [(text) => Buffer.from(text), String];
const method = (name, requestStream, responseStream) => [name, {
  path: '/shop.Shop/' + name, requestStream, responseStream,
  requestSerialize: serialize, responseSerialize: serialize, requestDeserialize: deserialize, responseDeserialize: deserialize,
}];
const service = Object.fromEntries([method('echo'), method('slow'), method('join', true), method('split', false, true), method('chat', true, true)]);

export function serve(port) {
  const server = new grpc.Server();
  server.addService(service, {
    echo: ({ request }, done) => (request === 'missing' ? done({ code: grpc.status.NOT_FOUND, details: 'no such item' }) : done(null, request)),
    slow: ({ request }, done) => setTimeout(done, Number(request), null, 'late'),
    join(call, done) {
      const parts = [];
      call.on('data', (part) => parts.push(part)).on('end', () => done(null, parts.join('+')));
    },
    split(call) {
      for (const letter of call.request) call.write(letter);
      call.end();
    },
    chat: (call) => call.on('data', (text) => call.write(text.toUpperCase())).on('end', () => call.end()),
  });
  server.bindAsync('0.0.0.0:' + port, grpc.ServerCredentials.createInsecure(), () => {});
  process.on('SIGTERM', () => server.tryShutdown(() => process.exit()));
}

export function connect(host) {
  const credentials = process.env.TLS_HOST ? grpc.credentials.createSsl() : grpc.credentials.createInsecure();
  const options = { 'grpc.keepalive_time_ms': 2000, 'grpc.keepalive_timeout_ms': 1000 };
  const client = new (grpc.makeGenericClientConstructor(service, 'Shop'))(process.env.TLS_HOST ?? host, credentials, options);
  const named = (error) => grpc.status[error.code];
  const unary = (name) => (text, { timeoutMs = Infinity, signal } = {}) => new Promise((resolve) => {
    const call = client[name](text, { deadline: Date.now() + timeoutMs }, (error, answer) => resolve(error ? named(error) : answer));
    signal?.addEventListener('abort', () => call.cancel());
  });
  const send = (call, parts) => (parts.forEach((part) => call.write(part)), call.end());
  return {
    echo: unary('echo'),
    slow: unary('slow'),
    join: (parts) => new Promise((resolve) => send(client.join((error, answer) => resolve(error ? named(error) : answer)), parts)),
    split: (text) => client.split(text).toArray().catch(named),
    chat: (parts) => send(client.chat(), parts).toArray().catch(named),
  };
}`;

const CONNECT = `import http2 from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import { create, createFileRegistry } from '@bufbuild/protobuf';
import { FileDescriptorProtoSchema, file_google_protobuf_wrappers } from '@bufbuild/protobuf/wkt';
import { Code, ConnectError, createClient } from '@connectrpc/connect';
import { connectNodeAdapter, createConnectTransport, createGrpcTransport } from '@connectrpc/connect-node';
const type = '.google.protobuf.StringValue';
const method = (name, clientStreaming, serverStreaming) => ({ name, inputType: type, outputType: type, clientStreaming, serverStreaming });
const file = create(FileDescriptorProtoSchema, {
  name: 'shop.proto', package: 'shop', syntax: 'proto3', dependency: ['google/protobuf/wrappers.proto'],
  service: [{ name: 'Shop', method: [method('echo'), method('slow'), method('join', true), method('split', false, true), method('chat', true, true)] }],
});
const service = createFileRegistry(file, () => file_google_protobuf_wrappers).getService('shop.Shop');
const values = async (messages) => (await Array.fromAsync(messages)).map(({ value }) => value);
async function* messages(texts) { for (const value of texts) yield { value }; }

export function serve(port) {
  const routes = (router) => router.service(service, {
    echo(request) {
      if (request.value === 'missing') throw new ConnectError('no such item', Code.NotFound);
      return request;
    },
    slow: ({ value }) => sleep(Number(value), { value: 'late' }),
    join: async (parts) => ({ value: (await values(parts)).join('+') }),
    split: ({ value }) => messages(value),
    async *chat(parts) { for await (const { value } of parts) yield { value: value.toUpperCase() }; },
  });
  const server = http2.createServer(connectNodeAdapter({ routes })).listen(port);
  process.on('SIGTERM', () => server.close(() => process.exit()));
}

export function connect(host, protocol) {
  const createTransport = protocol === 'connect' ? createConnectTransport : createGrpcTransport;
  const client = createClient(service, createTransport({ baseUrl: 'http://' + host, httpVersion: '2', pingIntervalMs: 2000, pingTimeoutMs: 1000 }));
  const named = (error) => Code[error.code].replace(/\\B[A-Z]/g, '_$&').toUpperCase().replace('CANCELED', 'CANCELLED');
  const unary = (name) => (value, options) => client[name]({ value }, options).then((answer) => answer.value, named);
  return {
    echo: unary('echo'),
    slow: unary('slow'),
    join: (parts) => client.join(messages(parts)).then((answer) => answer.value, named),
    split: (value) => values(client.split({ value })).catch(named),
    chat: (parts) => values(client.chat(messages(parts))).catch(named),
  };
}`;

/** Answers with the result of the calls that the path names. */
const GATEWAY = `import { createServer } from 'node:http';
const { connect } = await import('./' + process.env.LIBRARY + '.mjs');
const shop = connect('shop:8080', process.env.PROTOCOL);
const calls = {
  '/all': () => Promise.all([
    shop.echo('a'), shop.echo('missing'), shop.echo('x'.repeat(300_000)).then((text) => text.length),
    shop.join(['a', 'b']), shop.split('abc'), shop.chat(['a', 'b']),
    shop.slow('900', { timeoutMs: 200 }), shop.slow('900', { signal: AbortSignal.timeout(100) }),
  ]),
  '/echo': () => shop.echo('a'),
  '/slow': () => shop.slow('1500'),
  '/endless': () => shop.slow('600000'),
};
createServer(async (request, response) => response.end(JSON.stringify(await calls[request.url]()))).listen(process.env.PORT);`;

const TRACED = `import { createServer } from 'node:http';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-grpc';
import { BasicTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-base';
const exporter = new OTLPTraceExporter({ url: process.env.COLLECTOR });
const tracer = new BasicTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).getTracer('shop');
createServer((_, response) => {
  tracer.startSpan('request').end();
  response.end('traced');
}).listen(process.env.PORT);`;

export const RPC_FILES = {
  'grpc.mjs': GRPC,
  'connect.mjs': CONNECT,
  'shop.mjs': `for (const event of ['SIGTERM', 'exit']) process.on(event, () => console.log(event));
(await import('./' + process.env.LIBRARY + '.mjs')).serve(process.env.PORT);`,
  'gateway.mjs': GATEWAY,
  'traced.mjs': TRACED,
};
