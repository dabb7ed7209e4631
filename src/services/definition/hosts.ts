/** The third-party hosts of a program, and addresses in the form `host:port`. */
import { isIP } from 'node:net';
import type { Random } from '../../base/core/index.ts';

/** Answers the requests to a host. Whatever it remembers belongs in `state`, which is new for each run. */
export type HostStub<State = unknown> = {
  answer(request: Request, context: { readonly state: State; readonly random: Random }): Response | Promise<Response>;
}['answer'];

export interface CheckedHost {
  /** As the definition has it. */
  readonly key: string;
  /** The name of its node. */
  readonly name: string;
  readonly origin: string;
  readonly hostname: string;
  readonly port: number;
  readonly stub: HostStub;
}

/** Nodemailer's `createTestAccount` asks for a mail account, and many services do that as they start in development. */
const TEST_ACCOUNT = { status: 'success', user: 'test@ethereal.email', pass: 'made-up', smtp: { host: 'smtp.ethereal.email', port: 587 } };

/** What a host without a stub answers, as JSON. */
export const stubAnswerOf = (origin: string): object => (origin === 'https://api.nodemailer.com' ? TEST_ACCOUNT : {});

const LOCAL_HOSTS = ['localhost', '127.0.0.1', '::1', '0.0.0.0', '::', ''];

/** One spelling for each address. */
export function canonicalAddress(host: string, port: number): string {
  const name = host.toLowerCase().replace(/^\[(.*)\]$/, '$1');
  return `${LOCAL_HOSTS.includes(name) ? 'localhost' : name}:${port}`;
}

/** Splits `host:port`. Returns null for any other text. */
export function parseAddress(address: string): { readonly host: string; readonly port: number } | null {
  const [, name, ipv6, digits] = /^(?:([\w.-]+)|\[([\da-f:.]+)\]):(\d{1,5})$/i.exec(address) ?? [];
  const [host, port] = [name ?? ipv6, Number(digits)];
  if (host === undefined || port < 1 || port > 65_535 || (ipv6 !== undefined && isIP(ipv6) !== 6)) return null;
  return { host: host.toLowerCase(), port };
}
