/** The name server of the simulation. Each node has one IPv4 address and no other record. A name that no route can lie behind is denied. */
import dns from 'node:dns';
import net from 'node:net';
import type { Advice } from '../advice.ts';
import { addressOf } from '../network/host.ts';
import { hostOf } from '../network/tcp-handle.ts';
import type { Life } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { deny } from './denials.ts';

type Callback = (error: Error | null, ...results: readonly unknown[]) => void;
/** The results for a callback, or the error. */
type Answer = readonly unknown[] | Error;

/** EAI_NONAME of libuv. */
const NO_NAME = -3008;

const dnsError = (syscall: string, code: string, hostname: string): Error =>
  Object.assign(new Error(`${syscall} ${code} ${hostname}`), {
    errno: syscall === 'getaddrinfo' ? NO_NAME : undefined,
    code,
    syscall,
    hostname,
  });

/** Null: there is no such name. Throws LC_NOT_SIMULATED unless it is harmless to say so. `instead` is the advice for that case. */
export function addressOfName(life: Life, name: string, instead?: Advice | string): string | null {
  if (name === 'localhost' || name === '') return '127.0.0.1';
  if (net.isIP(name) !== 0) return name;
  const { names } = hostOf(life);
  const id = hostOf(life).lookUp(name);
  if (id !== undefined) return addressOf(id);
  const { router } = hostOf(life);
  const advice = instead ?? life.diagnostics?.adviseOnPort(router.connectingPort ?? 0, name);
  deny(life, {
    what: `the host ${name}`,
    instead: advice ?? `only its nodes have names (${[...names.keys()].join(', ')}); stub a third party in \`hosts\``,
    errorText: `ENOTFOUND ${name}`,
  });
  return null;
}

/** As `addressOfName`, but an unknown name that may belong to a server with a route gets an address too. */
function resolveName(life: Life, name: string): string | null {
  return (hostOf(life).isKnown(name) ? null : hostOf(life).router.resolve(life, name)) ?? addressOfName(life, name);
}

/** The records with which a driver finds a server, as for `mongodb+srv://`. Returns null for any other query. */
function serviceRecords(life: Life, type: string, name: string): Answer | null {
  for (const { node, port, srvPrefix } of hostOf(life).router.routes) {
    if (srvPrefix === undefined) continue;
    if (type === 'Txt') return dnsError('queryTxt', 'ENODATA', name);
    // Drivers demand a target within the domain that they asked for.
    if (type === 'Srv' && name.startsWith(srvPrefix))
      return [[{ name: `${node}.${name.slice(srvPrefix.length)}`, port, priority: 0, weight: 0 }]];
  }
  return null;
}

function lookUp(life: Life, [name, options]: readonly unknown[]): Answer {
  const address = resolveName(life, String(name));
  if (address === null) return dnsError('getaddrinfo', 'ENOTFOUND', String(name));
  return (options as dns.LookupOptions | undefined)?.all === true ? [[{ address, family: 4 }]] : [address, 4];
}

/** `method` is `resolve`, `resolve4`, `resolveTxt`, `reverse` or the like. */
function query(life: Life, method: string, [given, options]: readonly unknown[]): Answer {
  const name = String(given);
  if (!method.startsWith('resolve')) return dnsError(method === 'reverse' ? 'getHostByAddr' : 'getnameinfo', 'ENOTFOUND', name);
  const named = method.slice('resolve'.length) || (typeof options === 'string' ? options : 'A');
  const type = { 4: 'A', 6: 'Aaaa' }[named] ?? named.charAt(0) + named.slice(1).toLowerCase();
  const records = serviceRecords(life, type, name);
  if (records !== null) return records;
  const address = type === 'A' || type === 'Aaaa' ? resolveName(life, name) : addressOfName(life, name);
  if (address === null || type !== 'A') return dnsError(`query${type}`, address === null ? 'ENOTFOUND' : 'ENODATA', name);
  return [[(options as dns.ResolveOptions | undefined)?.ttl === true ? { address, ttl: 30 } : address]];
}

function callBack(life: Life, answer: Answer, args: readonly unknown[]): void {
  const done = args.at(-1) as Callback;
  life.schedule(0, () => (answer instanceof Error ? done(answer) : done(null, ...answer)));
}

function settle(answer: Answer): unknown {
  if (answer instanceof Error) throw answer;
  return answer.length === 1 ? answer[0] : { address: answer[0], family: answer[1] };
}

const isQuery = (name: string): boolean => /^(resolve|reverse|lookupService)/.test(name);

export function simulateDns(): void {
  whileSimulated(dns, 'lookup', (life, args) => callBack(life, lookUp(life, args), args));
  whileSimulated(dns.promises, 'lookup', async (life, args) => settle(lookUp(life, args)));
  for (const owner of [dns, dns.Resolver.prototype])
    for (const method of Object.getOwnPropertyNames(owner).filter(isQuery))
      whileSimulated(owner, method, (life, args) => callBack(life, query(life, method, args), args));
  for (const owner of [dns.promises, dns.promises.Resolver.prototype])
    for (const method of Object.getOwnPropertyNames(owner).filter(isQuery))
      whileSimulated(owner, method, async (life, args) => settle(query(life, method, args)));
  // These would change the real process, and the first would bind the real functions again.
  for (const owner of [dns, dns.promises])
    for (const method of ['setServers', 'setDefaultResultOrder']) whileSimulated(owner, method, () => undefined);
}
