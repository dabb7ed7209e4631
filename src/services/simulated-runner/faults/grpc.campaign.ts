/** @grpc/grpc-js, NestJS and Connect run unchanged, and the guide's example does what it says. It installs them with npm. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { command } from '../../../../test/support/installed-package.ts';
import { root } from '../../../../tools/modules.ts';
import { runScript } from '../testing/scripts.ts';

const PACKAGES = {
  '@bufbuild/protobuf': '2.17.0',
  '@connectrpc/connect': '2.1.2',
  '@connectrpc/connect-node': '2.1.2',
  '@grpc/grpc-js': '1.14.7',
  '@grpc/proto-loader': '0.8.1',
  '@nestjs/common': '11.2.14',
  '@nestjs/core': '11.2.14',
  '@nestjs/microservices': '11.2.12',
  pg: '8.23.1',
  'reflect-metadata': '0.2.2',
  rxjs: '7.8.2',
  typescript: '5.9.3',
};

const folder = mkdtempSync(join(tmpdir(), 'lightcone-grpc-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function write(files: { readonly [path: string]: string }): void {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

beforeAll(() => {
  cpSync(join(root, 'examples/grpc'), folder, { recursive: true });
  write({ 'package.json': JSON.stringify({ type: 'module', dependencies: PACKAGES }) });
  const { code, err } = command('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund'], folder);
  expect(code, err).toBe(0);
  symlinkSync(root, join(folder, 'node_modules/lightcone'));
}, 300_000);

function lightcone(...args: readonly string[]): string {
  const { out, err } = command(process.execPath, [join(root, 'bin/lightcone.js'), ...args], folder, { LIGHTCONE_SHRINK_SECONDS: '0' });
  return out + err;
}

const simulate = (file: string, seeds = 1, ...more: readonly string[]): string =>
  lightcone('simulate', file, '--seeds', String(seeds), '--verbose', ...more);
const inOneLine = (text: string): string => text.replace(/\s+/g, ' ');
const RACE = "The race: A and B each read items (name = 'lamp') before the other's write took effect.";

describe('the example of the guide', () => {
  const guide = readFileSync(join(root, 'docs/guides/grpc.md'), 'utf8');

  it('has a race behind its gateway, which is found and explained as the guide shows', () => {
    for (const file of ['program.mjs', 'direct.mjs']) expect(guide).toContain(readFileSync(join(folder, file), 'utf8'));
    const out = inOneLine(simulate('./program.mjs'));
    const [, shown = ''] = /```text\n(.*?)```/s.exec(guide) ?? [];
    for (const line of shown.split('\n')) expect(out).toContain(inOneLine(line.replace(/^ *([\d.]+ ms|\.\.\.)/, '')).trim());
  });

  it('has the same race when both services run in the workers of a cluster', () => {
    write({
      'cluster.js': `import cluster from 'node:cluster';
        if (cluster.isWorker) await import(process.env.SERVICE);
        else for (let i = 0; i < 2; i++) cluster.fork().on('exit', () => cluster.fork());`,
      'clustered.mjs': `import program from './program.mjs';
        const inCluster = ({ entry, env, ...service }) => ({ ...service, entry: './cluster.js', env: { ...env, SERVICE: entry } });
        export default { ...program, services: { gateway: inCluster(program.services.gateway), stock: inCluster(program.services.stock) } };`,
    });
    const out = inOneLine(simulate('./clustered.mjs'));
    expect(out).toContain(RACE);
    expect(out).toMatch(
      /A: POST \/ \S+ on gateway-1\/worker-\d .* A gRPC stock-1\/shop.v1.Stock\/Reserve .* A \* SELECT .*from stock-1\/worker-\d/,
    );
  });

  it('passes once it is fixed, also when faults hit its call', () => {
    const out = simulate('./fixed.mjs', 20);
    expect(out).toMatch(/^PASS/m);
    expect(out).toContain('an outside call');
  });

  it('has the same race when operations make the calls, and its report page shows them', () => {
    const out = inOneLine(simulate('./direct.mjs', 1, '--html', 'direct.html'));
    expect(out).toContain(RACE);
    expect(out).toContain('A: gRPC /shop.v1.Stock/Reserve {1: "lamp", 2: "order-1"} on stock-1 -> OK {1: "order-1"}');
    const [, data = ''] = /"run":"([^"]*)/.exec(readFileSync(join(folder, 'direct.html'), 'utf8')) ?? [];
    expect(gunzipSync(Buffer.from(data, 'base64')).toString()).toContain('#1 gRPC /shop.v1.Stock/Reserve');
  });

  it('blames each call on its own request, although all have waited for one channel to connect', () => {
    write({
      'cold.mjs': `import program from './program.mjs';
        const order = ({ url, state }) => state.count++ === 0 && Promise.all([1, 2, 3].map((id) => program.operations.order({ url, id })));
        export default { ...program, faults: [], state: () => ({ count: 0 }), operations: { order }, check: () => false };`,
    });
    const out = inOneLine(simulate('./cold.mjs'));
    const orders = new Map([...out.matchAll(/([A-Z]): POST \/ \S+"(order-[\d-]+)"/g)].map(([, actor, id]) => [actor, id]));
    const calls = [...out.matchAll(/ms ([A-Z]) gRPC \S+ \{1: "lamp", 2: "(order-[\d-]+)"/g)].map(([, actor, id]) => [actor, id]);
    expect(calls.length).toBeGreaterThan(1);
    expect(calls).toEqual(calls.map(([actor]) => [actor, orders.get(actor)]));
  });
});

/** It refuses the item `none`. */
const SERVER = `import { Server, ServerCredentials } from '@grpc/grpc-js';
import { Stock } from './proto.js';
const server = new Server();
server.addService(Stock.service, { reserve: ({ request }, respond) => respond(request.item === 'none' ? { code: 5 } : null, { orderId: request.id }) });
server.bindAsync('0.0.0.0:' + process.env.PORT, ServerCredentials.createInsecure(), () => {});`;

describe('a channel of @grpc/grpc-js', () => {
  const entryOf = (file: string): URL => pathToFileURL(join(folder, file));
  beforeAll(() => write({ 'server.js': SERVER }));

  it('may still wait to reconnect when `check` begins, which is no violation', async () => {
    const order = ({ url }: { readonly url: string }) => fetch(url, { method: 'POST', body: '{}' });
    const services = {
      gateway: { entry: entryOf('gateway.js'), env: { STOCK_ADDRESS: 'stock:8080' } },
      stock: { entry: entryOf('server.js'), port: 8080 },
    };
    const check = async (context: { readonly url: string }) => assert.equal((await order(context)).status, 200);
    const faults = [{ fault: 'kill', node: 'stock-1', atMs: 2000, forMs: 200_000 }] as const;
    const { violation, answers } = await runScript(
      { services, operations: { call: order }, check },
      { faults, callsMs: [1000, 3000], durationMs: 203_000 },
    );
    expect([violation, answers]).toEqual([null, [{}, expect.stringContaining('ECONNREFUSED')]]);
  });

  it('can be kept at the top of a program, whose operations then get the statuses of gRPC', () => {
    write({
      'kept.mjs': `import assert from 'node:assert/strict';
        import { promisify } from 'node:util';
        import { credentials } from '@grpc/grpc-js';
        import { Stock } from './proto.js';
        const client = new Stock('n1:8080', credentials.createInsecure());
        const reserve = (item) => promisify(client.reserve).call(client, { item });
        export default { entry: './server.js', nodes: 1, faults: ['kill'], prepare: () => reserve('lamp'),
          operations: { order: () => reserve('lamp'), none: () => reserve('none') },
          check({ history }) {
            for (const { name, error, status } of history)
              if (error !== 'GRPC_UNAVAILABLE') assert.deepEqual([error, status], name === 'none' ? ['GRPC_NOT_FOUND', 404] : [null, null]);
          } };`,
    });
    expect(simulate('./kept.mjs', 4)).toMatch(/^PASS/m);
  });

  it('gives an operation a call that has not ended, which must not count as acknowledged', () => {
    write({
      'unawaited.mjs': `import { credentials } from '@grpc/grpc-js';
        import { Stock } from './proto.js';
        const order = () => new Stock('n1:8080', credentials.createInsecure()).reserve({}, () => {});
        export default { entry: './server.js', operations: { order } };`,
    });
    expect(inOneLine(simulate('./unawaited.mjs'))).toContain('the operation order returns a gRPC call that has not ended');
  });
});

it('a call to a stubbed host that a race repeats is shown with its method and its message', () => {
  write({
    'once.js': `import { createServer } from 'node:http';
      import { credentials } from '@grpc/grpc-js';
      import { Stock } from './proto.js';
      const stock = new Stock('stock.example', credentials.createSsl());
      let isReserved = false;
      createServer((_, response) => isReserved ? response.end() : stock.reserve({ item: 'lamp' }, () => {
        isReserved = true;
        response.end();
      })).listen(process.env.PORT);`,
    'once.mjs': `const empty = () => new Response(new Uint8Array(5), { headers: { 'content-type': 'application/grpc' } });
      export default { entry: './once.js', nodes: 1, faults: [], hosts: { 'https://stock.example': empty },
        operations: { order: ({ url }) => fetch(url, { method: 'POST' }) } };`,
  });
  const out = inOneLine(simulate('./once.mjs'));
  expect(out).toContain('gRPC stock.example/shop.v1.Stock/Reserve with field1 = "lamp" is sent twice instead of once');
  expect(out).not.toContain('2. order:');
});

it('a NestJS microservice runs from its TypeScript sources, and its race is found', () => {
  write({
    'nest/package.json': '{}',
    'nest/tsconfig.json':
      '{"compilerOptions":{"module":"commonjs","target":"ES2022","experimentalDecorators":true,"emitDecoratorMetadata":true}}',
    'nest/main.ts': `import { join } from 'node:path';
      import { Controller, Injectable, Module } from '@nestjs/common';
      import { NestFactory } from '@nestjs/core';
      import { GrpcMethod, RpcException, Transport } from '@nestjs/microservices';
      import { Pool } from 'pg';
      @Injectable()
      class Items {
        private readonly pool = new Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
        async take(name: string): Promise<void> {
          const { rows } = await this.pool.query('SELECT pieces FROM items WHERE name = $1', [name]);
          if (rows[0].pieces === 0) throw new RpcException({ code: 9, message: 'sold out' });
          await this.pool.query('UPDATE items SET pieces = $1 WHERE name = $2', [rows[0].pieces - 1, name]);
        }
      }
      @Controller()
      class StockController {
        constructor(private readonly items: Items) {}
        @GrpcMethod('Stock')
        async reserve({ item, id }: { item: string; id: string }) {
          await this.items.take(item);
          return { orderId: id };
        }
      }
      @Module({ controllers: [StockController], providers: [Items] })
      class App {}
      const options = { package: 'shop.v1', protoPath: join(__dirname, '../stock.proto'), url: '0.0.0.0:50051' };
      NestFactory.createMicroservice(App, { transport: Transport.GRPC, options }).then((app) => app.listen());`,
    'nest.mjs': `import program from './direct.mjs';
      export default { ...program, services: { stock: { entry: './nest/main.ts', port: 50051 } } };`,
  });
  const out = inOneLine(simulate('./nest.mjs'));
  expect(out).toContain(RACE);
  expect(out).toContain('at nest/main.ts:10');
});

it('a store behind Connect passes in the simulator and on real processes', () => {
  write({
    'service.js': `import { create, createFileRegistry } from '@bufbuild/protobuf';
      import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';
      const field = [{ name: 'key', number: 1, type: 9 }, { name: 'value', number: 2, type: 5 }];
      const method = ['Get', 'Put'].map((name) => ({ name, inputType: '.kv.Entry', outputType: '.kv.Entry' }));
      const file = { name: 'kv', package: 'kv', syntax: 'proto3', messageType: [{ name: 'Entry', field }], service: [{ name: 'Store', method }] };
      export const Store = createFileRegistry(create(FileDescriptorProtoSchema, file), () => undefined).getService('kv.Store');`,
    'store.js': `import { createServer } from 'node:http2';
      import { Code, ConnectError } from '@connectrpc/connect';
      import { connectNodeAdapter } from '@connectrpc/connect-node';
      import { Store } from './service.js';
      const entries = new Map();
      const get = ({ key }) => entries.get(key) ?? Promise.reject(new ConnectError('no such key', Code.NotFound));
      const put = (entry) => entries.set(entry.key, entry).get(entry.key);
      createServer(connectNodeAdapter({ routes: (router) => router.service(Store, { get, put }) })).listen(process.env.PORT);`,
    'store.mjs': `import { createClient } from '@connectrpc/connect';
      import { createConnectTransport, createGrpcTransport } from '@connectrpc/connect-node';
      import { Store } from './service.js';
      const options = (baseUrl) => ({ baseUrl, httpVersion: '2', idleConnectionTimeoutMs: 1 });
      export default { model: 'kv', entry: './store.js', nodes: 1, faults: ['pause', 'delay'],
        write: (url, key, value) => createClient(Store, createGrpcTransport(options(url))).put({ key, value }),
        read: async (url, key) => (await createClient(Store, createConnectTransport(options(url))).get({ key })).value };`,
  });
  expect(simulate('./store.mjs', 3)).toMatch(/^PASS/m);
  expect(lightcone('check', './store.mjs', '--time', '4s', '--scenario', 'calm')).toMatch(/^PASS: /m);
});
