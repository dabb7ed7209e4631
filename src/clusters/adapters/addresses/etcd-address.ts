/** Addresses of etcd members. */
import { type AddressForm, parseServerAddress, type ServerAddress, serversAt } from './server-address.ts';
import type { Encryption } from './tls-settings.ts';

export type EtcdAddress = ServerAddress;

const etcdForm: AddressForm = { system: 'etcd', scheme: 'http', tlsScheme: 'https', port: 2379, login: 'optional' };

/** `place` counts from 1 and names the address in errors. Throws LC_USAGE. */
export const parseEtcdAddress = (text: string, place: number): EtcdAddress => parseServerAddress(text, place, etcdForm);

/** Takes a missing login from etcdctl's variables: `ETCDCTL_USER` (`NAME` or `NAME:PASSWORD`) and `ETCDCTL_PASSWORD`. Throws LC_USAGE. */
export function etcdMembersAt(
  addresses: readonly string[],
  { ETCDCTL_USER = '', ETCDCTL_PASSWORD }: { readonly [name: string]: string | undefined },
  password: string | undefined,
  encryption: Encryption,
): readonly EtcdAddress[] {
  const [, user = '', inline] = /^([^:]*)(?::(.*))?$/s.exec(ETCDCTL_USER) ?? [];
  const members = serversAt(addresses, etcdForm, { ...encryption, password: password ?? ETCDCTL_PASSWORD ?? inline });
  return user === '' ? members : members.map((member) => ({ user, ...member }));
}
