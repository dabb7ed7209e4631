/** `node:http2` of a simulated process. The native session would wait for the real event loop, so it is never created. */
import http2 from 'node:http2';
import { promisify } from 'node:util';
import { current, type Life } from '../../process/life.ts';
import { whileSimulated } from '../../process/replace.ts';
import { WITHOUT_TLS } from '../tls.ts';
import { refuseTlsServers } from '../unused-tls.ts';
import { createHttp2Module, type Environment, type Http2Module } from './node-module.ts';

/** Less than an immediate takes. */
const FLUSH_US = 1;

const users = new WeakSet<Life>();

export const usesHttp2 = (life: Life): boolean => users.has(life);

/** Call it after `simulateClock`. */
export function simulateHttp2(): void {
  const life = (): Life => current() as Life;
  // Taken now, because a service may replace them.
  const { setTimeout, clearTimeout, setImmediate, Date: SimulatedDate } = globalThis;
  const environment: Environment = {
    timers: { setTimeout, clearTimeout, setImmediate },
    nowMs: () => life().nowUs / 1000,
    formatDate: () => new SimulatedDate().toUTCString(),
    afterMicrotasks: (work) => void life().schedule(0, work),
    beforeImmediates: (work) => void life().schedule(FLUSH_US, work),
  };
  let copy: Http2Module | undefined;
  const simulated = (): Http2Module => {
    users.add(life());
    copy ??= createHttp2Module(environment);
    return copy;
  };
  for (const name of ['connect', 'createServer', 'performServerHandshake'] as const)
    whileSimulated(http2, name, (_, args) => Reflect.apply(simulated()[name], undefined, args));
  // The promise version of `connect` calls the original directly. Its property cannot be redefined.
  const promised = { connect: promisify(http2.connect) };
  whileSimulated(promised, 'connect', (_, args) => Reflect.apply(promisify(simulated().connect), undefined, args));
  const { connect: connectAnywhere } = http2;
  const connect = (...args: readonly unknown[]): unknown => Reflect.apply(connectAnywhere, undefined, args);
  Reflect.set(http2, 'connect', Object.defineProperty(connect, promisify.custom, { value: promised.connect }));
  refuseTlsServers(http2, 'createSecureServer', WITHOUT_TLS);
}
