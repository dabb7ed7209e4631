/** Hosts, URLs and free ports. */
import { once } from 'node:events';
import { type AddressInfo, createServer, isIP, type Server } from 'node:net';
import { LightconeError } from '../../../base/core/index.ts';

const withoutBrackets = (host: string): string => host.replace(/^\[(.*)\]$/, '$1');

export function isLoopback(host: string): boolean {
  const name = withoutBrackets(host).toLowerCase();
  return name === 'localhost' || name === '::1' || (name.startsWith('127.') && isIP(name) === 4);
}

export function urlOf(host: string, port: number, hasTls: boolean): string {
  return `${hasTls ? 'https' : 'http'}://${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
}

export function addressOf(url: string): { host: string; port: number } {
  const { hostname, port, protocol } = new URL(url);
  return { host: withoutBrackets(hostname), port: port === '' ? (protocol === 'https:' ? 443 : 80) : Number(port) };
}

/** Resolves with the port. */
export async function listen(server: Server, host: string, port: number): Promise<number> {
  try {
    await once(server.listen({ host, port, backlog: 4096 }), 'listening');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const advice = code === 'EADDRINUSE' ? 'the port is in use; stop what uses it, or choose another port' : 'check the host and the port';
    throw new LightconeError('LC_ENVIRONMENT', `cannot listen on ${host} port ${port} (${code}): ${advice}`, { host, port, code });
  }
  return (server.address() as AddressInfo).port;
}

/** Checks that all ports are free at once. Returns them, with a free one for each 0. */
export async function findFreePorts(host: string, ports: readonly number[]): Promise<number[]> {
  const servers = ports.map(() => createServer((socket) => socket.destroy()));
  try {
    const found: number[] = [];
    for (const [at, server] of servers.entries()) found.push(await listen(server, host, ports[at] as number));
    return found;
  } finally {
    await Promise.all(servers.map((server) => new Promise((closed) => server.close(closed))));
  }
}
