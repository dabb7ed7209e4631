/**
 * Finds the settings that name a read replica, and decides which are routed to a real replica. A wrong guess would make the service's
 * writes fail, so a doubtful address stays on the primary, and is listed as not tested.
 */
import { relative } from 'node:path';
import { type CheckedOperations, readerEndpointOf, type Variables } from '../../definition/index.ts';
import type { RealDatabase, ReplicaRoutes } from '../../real-runner/index.ts';
import { type Address, findAddresses, resolveKind } from '../../server-addresses/index.ts';
import { type DatabaseName, STORES, usualPortOf } from '../../stores/index.ts';
import type { OwnSettings } from './own-settings.ts';

export const MAYBE_REPLICA = /replica(?!_?set)|slave|standby|secondary|follower|(?<![a-z])(ro|read(er|only)?)(?![a-z])/i;
const REPLICA = /replica(?!_?set|t|che|nt)|slave|standby/i;
/** These words may also be part of an application's name, or name a role with fewer rights. */
const READER = /(?<![a-z])(ro|read(er|only)?|follower)(?![a-z])/i;
const READER_OF_MAIN_DATABASE = /^(DATABASE|DB|POSTGRES|PG|MYSQL)_(RO|READ(ER|_?ONLY)?)_(URL|URI|DSN|HOST)$/;
const WRITABLE = /write|(?<![a-z])rw(?![a-z])|read.?(model|store|side)/i;
const OTHER_STAGE = /test|shadow|direct|pool|prod|staging/i;
const LAGS = /readPreference=(secondary|nearest)/i;

interface Setting extends Address {
  /** The name of the environment variable, or the setting's keys in a file. */
  readonly name: string;
  /** The variable or the file, for the report. */
  readonly place: string;
  /** The variable's value. Undefined for a setting in a file. */
  readonly value?: string | undefined;
  readonly missingPort?: string | undefined;
}

export interface ReplicaPlan {
  /** Undefined if the database gets no replica. */
  readonly routes: ReplicaRoutes | undefined;
  readonly notTested: readonly string[];
}

export interface ReplicaSources extends Pick<CheckedOperations, 'databases' | 'replicas' | 'clusters'>, Pick<OwnSettings, 'literals'> {
  readonly variables: Variables;
  readonly isFenced: boolean;
}

const hostOf = ({ host = 'localhost' }: Address): string => (['localhost', '127.0.0.1', '::1'].includes(host) ? '' : host.toLowerCase());
const partsOfUrl = ({ value = '' }: Setting): { readonly user?: string; readonly database?: string } =>
  /\/\/((?<user>[^:@/]*)[^/]*@)?[^/]*\/(?<database>[^?;]+)/.exec(value)?.groups ?? {};

function settingsOf(kind: DatabaseName, { variables, literals, databases }: ReplicaSources): readonly Setting[] {
  return [
    ...findAddresses(variables).map((each) => ({ ...each, name: each.variable, place: each.variable, value: variables[each.variable] })),
    ...literals.map((each) => ({ ...each, name: each.keys, place: relative('.', each.path) })),
  ].filter((setting) => resolveKind(setting, databases) === kind);
}

/** `primaries` are the settings in use that have no replica-like name. */
function isReplica(setting: Setting, primaries: readonly Setting[], usualPort: number | undefined): boolean {
  const { name, host = '', port } = setting;
  if (OTHER_STAGE.test(name) || WRITABLE.test(name)) return false;
  if (REPLICA.test(name) || (primaries.length === 0 && READER_OF_MAIN_DATABASE.test(name))) return true;
  const { user, database } = partsOfUrl(setting);
  return primaries.some((primary) => {
    const other = partsOfUrl(primary);
    const isOtherDatabase = database !== undefined && other.database !== undefined && database !== other.database;
    const isSameServer = hostOf(primary) === hostOf(setting) && (primary.port ?? usualPort) === (port ?? usualPort);
    const mayBeOtherUse = isSameServer && (user !== other.user || database === undefined || database !== other.database);
    return !isOtherDatabase && (REPLICA.test(host) || (READER.test(`${name} ${host}`) && !mayBeOtherUse));
  });
}

/** Lightcone replaces the address in a variable. Any other address needs the fence, and a host or a port of its own. */
function routesOf(kind: DatabaseName, replicas: readonly Setting[], others: readonly Setting[], isFenced: boolean) {
  // With the fence, the replica has its own host. Without the fence, the replica has its own port.
  const byVariable = replicas.filter(({ value, host, missingPort }) => value && (isFenced ? host : !missingPort));
  const fixed = isFenced ? replicas.filter((each) => !byVariable.includes(each)) : [];
  const byHost = fixed.filter((each) => hostOf(each) !== '' && others.every((other) => hostOf(other) !== hostOf(each)));
  const byPort = fixed.filter(({ port = usualPortOf(kind) }) => port !== usualPortOf(kind) && others.every((each) => each.port !== port));
  const routes = {
    variables: byVariable.map(({ name }) => name),
    hosts: byHost.map(hostOf),
    ports: byPort.flatMap(({ port }) => port ?? []),
  };
  return { routes, routed: [...byHost, ...byPort, ...byVariable] };
}

export function planReplica({ kind, serverUrl }: Pick<RealDatabase, 'kind' | 'serverUrl'>, sources: ReplicaSources): ReplicaPlan {
  const cluster = sources.clusters?.find(({ database }) => database === kind);
  if (cluster === undefined && sources.replicas?.[kind] !== undefined) return { routes: undefined, notTested: [] };
  const isSupported = STORES[kind].replicas?.runners.includes('processes') === true;
  const canStart = isSupported && serverUrl === undefined;
  const settings = settingsOf(kind, sources);
  const named = settings.filter(({ name, host, value = '' }) => MAYBE_REPLICA.test(`${name} ${host}`) || LAGS.test(value));
  const primaries = settings.filter((each) => !named.includes(each) && !OTHER_STAGE.test(each.name));
  const replicas = canStart ? named.filter((each) => isReplica(each, primaries, usualPortOf(kind))) : [];
  const others = settings.filter((each) => !replicas.includes(each));
  const { routes, routed } = routesOf(kind, replicas, others, sources.isFenced);
  const reason = isSupported ? '' : '; for a service of Node.js, set `replicas` and use `lightcone simulate`';
  if (cluster !== undefined && !canStart) {
    const limit = isSupported ? 'the server of --database gets no replica' : 'only `simulate` has replicas of that database';
    return { routes: undefined, notTested: [`\`replicas\` of ${kind}: lag and fail-over (${limit})`] };
  }
  // Whatever its name, a second host of a SQL server may be a replica too.
  const inVariables = primaries.filter(({ value }) => value !== undefined);
  const hasSecondHost = isSupported && cluster === undefined && named.length === 0 && new Set(inVariables.map(hostOf)).size > 1;
  const unrouted = hasSecondHost ? inVariables : named.filter((each) => !routed.includes(each));
  const places = [...new Set(unrouted.map(({ place }) => place))].join(' and ');
  const advice = canStart ? `; set \`replicas: { ${kind}: 1 }\`, and give the service \`databases.${kind}.replica\` in \`env\`` : reason;
  const notTested =
    places === '' ? [] : [`reads from a replica that lags, because the addresses in ${places} led to the primary of ${kind}${advice}`];
  if (cluster === undefined) return { routes: routed.length > 0 ? { ...routes, count: 1 } : undefined, notTested };
  const [, ...members] = cluster.members;
  return {
    routes: { ...routes, hosts: [...routes.hosts, readerEndpointOf(kind), ...members], count: members.length },
    notTested: [`\`replicas\` of ${kind}: fail-over (real processes get one replica, which only lags)`, ...notTested],
  };
}

export function withReplicas(primaries: readonly RealDatabase[], sources: ReplicaSources) {
  const plans = primaries.map((database) => planReplica(database, sources));
  const servers = primaries.map((database, i): RealDatabase => ({ ...database, replica: plans[i]?.routes }));
  return { servers, notTested: plans.flatMap(({ notTested }) => notTested) };
}
