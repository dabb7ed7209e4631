/** Addresses of servers as `SCHEME://USER:PASSWORD@HOST:PORT`. No error repeats one: any part of it may belong to a password. */
import { checkFields, LightconeError, type OptionFields, percentDecode } from '../../../base/core/index.ts';
import type { Destination } from '../tls.ts';
import { type Encryption, tlsOf } from './tls-settings.ts';

export interface ServerAddress extends Destination {
  /** `HOST:PORT`, which may be shown. */
  readonly node: string;
  readonly user?: string;
  readonly password?: string;
}

export interface AddressForm {
  /** As in sentences. */
  readonly system: string;
  readonly scheme: string;
  /** The scheme that asks for encryption, if the system has one. */
  readonly tlsScheme?: string;
  readonly port: number;
  /** Whether it may hold a user and password. `optional`: messages show the address without them. */
  readonly login?: boolean | 'optional';
}

export const FORM_FIELDS: OptionFields<AddressForm> = {
  system: 'refuse',
  scheme: 'refuse',
  tlsScheme: 'refuse',
  port: 'refuse',
  login: 'refuse',
};

function decoded(text: string | undefined): string | undefined {
  return text === undefined || text === '' ? undefined : percentDecode(text);
}

/** `place` counts from 1 and names the address in errors. Throws LC_USAGE. */
export function parseServerAddress(text: string, place: number, form: AddressForm): ServerAddress {
  checkFields('parseServerAddress', form, FORM_FIELDS);
  const { system, scheme, tlsScheme, port: usual, login = false } = form;
  const written = [scheme, tlsScheme].find((each) => each !== undefined && text.startsWith(`${each}://`));
  const rest = written === undefined ? '' : text.slice(`${written}://`.length);
  const at = login ? rest.lastIndexOf('@') : -1;
  const [, host, port = String(usual)] = /^(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?\/?$/i.exec(rest.slice(at + 1)) ?? [];
  if (host === undefined || Number(port) > 65_535 || Number(port) === 0) {
    throw new LightconeError(
      'LC_USAGE',
      `address ${place} is not one of ${system}: write ${scheme}://${login === true ? 'USER@' : ''}HOST:PORT`,
      {
        place,
      },
    );
  }
  const [, user, password] = /^([^:]*)(?::(.*))?$/s.exec(rest.slice(0, Math.max(0, at))) ?? [];
  const [name, secret] = [decoded(user), decoded(password)];
  return {
    node: `${host}:${port}`,
    host: host.replace(/^\[|\]$/g, ''),
    port: Number(port),
    ...(name === undefined ? {} : { user: name }),
    ...(secret === undefined ? {} : { password: secret }),
    ...(written === tlsScheme ? { tls: {} } : {}),
  };
}

/** A repeated address is usually a copy that was not edited, and the server that was meant would go unwatched. Throws LC_USAGE. */
export function distinctServers<S extends { readonly node: string }>(servers: readonly S[]): readonly S[] {
  for (const [i, { node }] of servers.entries()) {
    const first = servers.findIndex((server) => server.node === node);
    if (first < i)
      throw new LightconeError('LC_USAGE', `address ${i + 1} has the host and port of address ${first + 1}: name each server once`);
  }
  return servers;
}

/** The servers of one cluster, with the password and the encryption that they share. Throws LC_USAGE and LC_FILE. */
export function serversAt(
  addresses: readonly string[],
  form: AddressForm,
  { password, tls, textOf }: Encryption & { readonly password?: string | undefined },
): readonly ServerAddress[] {
  const login = (form.login ?? false) !== false && password !== undefined ? { password } : {};
  const encryption = tls === undefined ? {} : { tls: tlsOf(tls, textOf) };
  return distinctServers(addresses.map((address, i) => ({ ...login, ...parseServerAddress(address, i + 1, form), ...encryption })));
}
