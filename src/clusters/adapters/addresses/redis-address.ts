/** Addresses of Redis servers, and of Sentinels: `redis-sentinel://USER@HOST:PORT/NAME`. */
import { type AddressForm, distinctServers, parseServerAddress, type ServerAddress } from './server-address.ts';
import { type Encryption, tlsOf } from './tls-settings.ts';

export interface RedisAddress extends ServerAddress {
  readonly isSentinel?: true;
  /** The name under which a Sentinel monitors the primary. */
  readonly service?: string;
}

export interface RedisAccess extends Encryption {
  readonly password?: string | undefined;
  /** The default is `password`. */
  readonly sentinelPassword?: string | undefined;
}

const serverForm: AddressForm = { system: 'Redis', scheme: 'redis', tlsScheme: 'rediss', port: 6379, login: true };
const sentinelForm: AddressForm = { system: 'Sentinel', scheme: 'redis-sentinel', tlsScheme: 'rediss-sentinel', port: 26_379, login: true };

/** Throws LC_USAGE and LC_FILE. */
export function redisServersAt(
  addresses: readonly string[],
  { password, sentinelPassword, tls, textOf }: RedisAccess,
): readonly RedisAddress[] {
  const encryption = tls === undefined ? {} : { tls: tlsOf(tls, textOf) };
  const login = (secret: string | undefined) => (secret === undefined ? {} : { password: secret });
  const parsed = (text: string, i: number): RedisAddress => {
    const [, address, service] = /^(rediss?-sentinel:\/\/.*?)(?:[/#]([\w.-]+))?$/s.exec(text) ?? [];
    if (address === undefined) return { ...login(password), ...parseServerAddress(text, i + 1, serverForm), ...encryption };
    const named = service === undefined ? {} : { service };
    return {
      ...login(sentinelPassword ?? password),
      ...parseServerAddress(address, i + 1, sentinelForm),
      ...encryption,
      ...named,
      isSentinel: true,
    };
  };
  return distinctServers(addresses.map(parsed));
}

/** `HOST:PORT`, as in a configuration. */
export const nodeAt = (host: string | undefined = '', port: string | undefined = ''): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;
