/** The environment of a real process. Later sources win: the developer's own, `envFile`, a `copy`, what Lightcone sets, the definition's `env`. */
import { delimiter, join } from 'node:path';
import {
  type CopyManifest,
  type DatabaseAddresses,
  databaseVariables,
  readEnvFiles,
  type ServiceDefinition,
  type Variables,
  variablesOfEnv,
  withProjectTools,
} from '../../definition/index.ts';
import type { Place, RealDatabase } from '../../real-runner/index.ts';
import { clientVariables, findAddresses, replaceAddresses } from '../../server-addresses/index.ts';
import type { DatabaseName } from '../../stores/index.ts';
import { hasMainDatabase } from '../backends/clients.ts';

/** Proxies, the settings of the clients of PostgreSQL and MySQL, and Lightcone's own variables. */
const NOT_INHERITED = [
  /^(npm_config_|global_agent_)?((https?|all|ftp|grpc|no)_?)?proxy$/i,
  /^PG(?!P_)[A-Z][A-Z_]*$/,
  /^(MYSQL|MARIADB)_(HOST|TCP_PORT|UNIX_PORT|PWD|HOME|GROUP_SUFFIX|TEST_LOGIN_FILE)$/,
  /^LIGHTCONE_/,
];

/** The developer's own environment, which tool chains need. */
export function inheritedVariables(environment: Partial<Variables>): Variables {
  const isInherited = ([name, value]: [string, string | undefined]): boolean =>
    value !== undefined && !NOT_INHERITED.some((pattern) => pattern.test(name));
  return Object.fromEntries(Object.entries(environment).filter(isInherited)) as Variables;
}

/** The copy of a running service keeps its own settings, which the fence leads to the temporary servers. */
function lightconeVariables(place: Place, databases: readonly DatabaseName[], keepsSettings: boolean): Variables {
  const { self } = place;
  const always = {
    PORT: String(self.port),
    // A second Rails server refuses to start beside the first one's file.
    PIDFILE: join(self.folder, 'server.pid'),
    PYTHONUNBUFFERED: '1',
  };
  if (keepsSettings) return always;
  return {
    ...always,
    HOSTNAME: self.name,
    DATA_DIR: self.folder,
    ...databaseVariables(databases, place.databases as DatabaseAddresses),
    ...clientVariables(place.databases, place.isFenced),
  };
}

export interface EnvironmentSources {
  readonly cwd: string;
  readonly databases: readonly DatabaseName[];
  readonly servers: readonly RealDatabase[];
  readonly inherited: Variables;
  /** What the process may load by itself. */
  readonly loaded: Variables;
  readonly envFiles: readonly string[];
  readonly copied?: CopyManifest['variables'];
  /** The `env` of the program, of the service and of a setup step. */
  readonly envs: readonly ServiceDefinition['env'][];
}

/** Returns the variables that hold the address of a replica, changed so that they lead to the temporary replica. */
function replaceReplicaAddresses(variables: Variables, servers: readonly RealDatabase[], place: Place): Variables {
  const changes = servers.flatMap(({ kind, replica }) => {
    const target = place.databases[kind]?.replica;
    if (target === undefined) return [];
    return findAddresses(variables).map(({ variable, replace }) => (replica?.variables.includes(variable) ? replace(target) : {}));
  });
  return Object.assign({}, ...changes);
}

export function environmentAt(place: Place, sources: EnvironmentSources): Variables {
  const { cwd, databases, servers, inherited, loaded, envFiles, copied, envs } = sources;
  const defined = envs.map((env) => variablesOfEnv(env, place.self, place.all, place.databases as DatabaseAddresses));
  const own = lightconeVariables(place, databases, copied !== undefined);
  // The command of `--run` may need the tools of this terminal.
  const path = copied?.PATH ? { PATH: [copied.PATH, inherited.PATH ?? []].flat().join(delimiter) } : {};
  const set: Variables = Object.assign({}, copied, path, own, ...defined);
  const fromFile = readEnvFiles(envFiles, set);
  // A service on SQLite has one instance, and PHP's own server would take its requests in turn, which no production server does.
  const defaults = place.isFenced && !hasMainDatabase(databases) && { PHP_CLI_SERVER_WORKERS: '4' };
  const merged = Object.entries({ ...defaults, ...inherited, ...fromFile, ...set }).filter(
    ([, value]) => value !== undefined && value !== null,
  );
  const variables = Object.fromEntries(merged.map(([name, value]) => [name, String(value)]));
  const replaced = place.isFenced
    ? {}
    : replaceAddresses(
        { ...loaded, ...variables },
        { ...place.databases, mail: place.mail },
        place.all.map(({ port }) => port),
      );
  const toReplicas = replaceReplicaAddresses({ ...loaded, ...variables }, servers, place);
  return { ...variables, ...replaced, ...toReplicas, PATH: withProjectTools(variables.PATH, cwd) };
}
