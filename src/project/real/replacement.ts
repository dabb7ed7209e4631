/** Without the fence, the addresses in a service's variables would lead to real servers. This file replaces them. */
import type { DatabaseKind, Place } from '../../processes/index.ts';
import type { Variables } from '../../programs/index.ts';
import { kindAtPort } from '../database-kinds.ts';
import { type Address, findAddresses, type ServerKind, type Target } from './addresses.ts';

/** The temporary servers. */
export type Targets = Place['databases'] & { readonly mail?: Target };

/** A name below `.invalid` never resolves, whatever port a client adds. It also tells the user why the connection failed. */
export const nowhere = (kind: ServerKind): Target => ({
  host: `no-${kind === 'other' ? 'such' : kind}-server-in-lightcone.invalid`,
  port: 1,
});

/** Settings such as `DB_HOST` name no kind: they mean the database at that port, or else the program's main one. */
export function resolveKind({ kind, port }: Pick<Address, 'kind' | 'port'>, databases: readonly DatabaseKind[]): ServerKind {
  const atPort = databases.find((each) => each === kindAtPort(port ?? 0));
  return kind ?? atPort ?? databases.find((each) => each !== 'redis') ?? 'other';
}

/** Returns every variable that holds the address of a server, with the address of a temporary server or with none. */
export function replaceAddresses(variables: Variables, targets: Targets): Variables {
  const databases = Object.keys(targets).filter((kind) => kind !== 'mail') as DatabaseKind[];
  const isTemporary = ({ host, port, socket }: Address): boolean =>
    socket === undefined && Object.values(targets).some((target) => target?.host === host && target?.port === port);
  const changes = findAddresses(variables).map((address) => {
    if (isTemporary(address)) return {};
    const kind = resolveKind(address, databases);
    return address.replace((kind === 'other' ? undefined : targets[kind]) ?? nowhere(kind));
  });
  return Object.assign({}, ...changes);
}
