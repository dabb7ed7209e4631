/**
 * Servers of `node:http` look every now and then for requests that come too slowly. They do so by a real timer, and their parsers
 * note real times: here both are the simulated process's.
 */
import http from 'node:http';
import { createRequire } from 'node:module';
import net from 'node:net';
import { current, type Life, outside } from '../process/life.ts';
import { hiddenSymbol } from '../process/node-internals.ts';
import { whileSimulated } from '../process/replace.ts';
import { trackParser } from './open-parsers.ts';

interface Parser {
  /** The request that it read last. */
  readonly incoming: object | null;
  [callback: number]: unknown;
}

interface ParserClass {
  readonly prototype: { initialize(...args: readonly unknown[]): void };
  readonly kOnMessageBegin: number;
}

/** The connections of a server. */
interface Connections {
  /** Those on which a request comes, or has yet to come for the first time. */
  active(): readonly Parser[];
  idle(): readonly Parser[];
  all(): readonly Parser[];
  expired(headersMs: number, requestMs: number): readonly Parser[];
}

interface LookingServer extends http.Server {
  readonly connectionsCheckingInterval: number;
  [hidden: symbol]: unknown;
}

/** When the request that a parser is about to read began, or its connection; and the request before it. */
const begun = new WeakMap<Parser, { readonly us: number; readonly before: object | null }>();

/** Numbers the connections in the order in which they were opened. */
const numbers = new WeakMap<Parser, number>();
let opened = 0;

function begins(this: Parser): void {
  const life = current();
  if (life !== null) begun.set(this, { us: life.nowUs, before: this.incoming });
}

function isLate(parser: Parser, { nowUs }: Life, headersMs: number, requestMs: number): boolean {
  const { us, before } = begun.get(parser) ?? { us: nowUs, before: null };
  const limits = [requestMs, parser.incoming === before ? headersMs : 0];
  return limits.some((ms) => ms > 0 && nowUs - us > ms * 1000);
}

/** From here on the server looks by the clock of its process. */
function lookInSimulatedTime(life: Life, server: LookingServer, interval: symbol): void {
  const real = server[interval] as (NodeJS.Timeout & { readonly _onTimeout: () => void }) | undefined;
  if (real === undefined) return;
  const look = real._onTimeout;
  outside(() => clearInterval(real));
  server[interval] = setInterval(look, server.connectionsCheckingInterval).unref();
  const connections = server[hiddenSymbol(server, 'http.server.connections')] as Connections;
  // Node.js orders them by real times and by addresses in memory, and `server.close` ends them in that order.
  for (const name of ['active', 'idle', 'all'] as const) {
    const list = connections[name].bind(connections);
    connections[name] = () => list().toSorted((a, b) => (numbers.get(a) ?? 0) - (numbers.get(b) ?? 0));
  }
  connections.expired = (headersMs, requestMs) => connections.active().filter((parser) => isLate(parser, life, headersMs, requestMs));
}

export function simulateHttpServers(): void {
  const require = createRequire(import.meta.url);
  const { HTTPParser } = require('node:_http_common') as { readonly HTTPParser: ParserClass };
  const { initialize } = HTTPParser.prototype;
  whileSimulated(HTTPParser.prototype, 'initialize', (_, args, self) => {
    const parser = self as Parser;
    parser[HTTPParser.kOnMessageBegin] = begins;
    begins.call(parser);
    numbers.set(parser, ++opened);
    trackParser(parser);
    Reflect.apply(initialize, parser, args);
  });
  const { kConnectionsCheckingInterval } = require('node:_http_server') as { readonly kConnectionsCheckingInterval: symbol };
  const listen = Reflect.get(net.Server.prototype, '_listen2') as (...args: readonly unknown[]) => void;
  const listenAndLook = function (this: net.Server, ...args: readonly unknown[]): void {
    Reflect.apply(listen, this, args);
    const life = current();
    // It begins to look when it has told that it listens.
    if (life !== null && this instanceof http.Server)
      life.schedule(0, () => lookInSimulatedTime(life, this as LookingServer, kConnectionsCheckingInterval));
  };
  Reflect.set(net.Server.prototype, '_listen2', listenAndLook);
}
