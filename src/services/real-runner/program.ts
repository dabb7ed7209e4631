/** What the runner of real processes needs to know of a program. The module `project-reader` makes it from a user's definition. */

import type { CheckedOperations, DatabaseAddress, HostStub, NodeAddress, Variables } from '../definition/index.ts';
import type { Command, DatabaseName, Endpoint, ServerSpec } from '../stores/index.ts';
import type { ConnectionWatch } from './copies/connection-watch.ts';

export type { Command, DatabaseName, Endpoint, Variables };

export type DatabaseAddresses = { readonly [kind in DatabaseName]?: DatabaseAddress };

/** Where a process runs, and what it can reach. */
export interface Place {
  readonly self: NodeAddress;
  readonly all: readonly NodeAddress[];
  readonly databases: DatabaseAddresses;
  /** The built-in mail server. */
  readonly mail: Endpoint;
  /** False: the addresses of the project's own settings lead to the real servers, so the environment has to replace them. */
  readonly isFenced: boolean;
}

export interface Launch {
  readonly command: Command;
  /** The whole environment. The runner adds only what outside calls and source lines need. */
  environment(place: Place): Variables;
}

export interface RealService extends Launch {
  readonly name: string;
  /** One name for each instance. */
  readonly instances: readonly string[];
  /** Undefined: it finds a port in `PORT`, and may listen on another or, unless it is the first service, on none. Null: it is a worker. */
  readonly port: number | null | undefined;
}

interface FunctionStep {
  /** Runs in Lightcone's own process, and gets addresses that are valid in that process. */
  run(databases: DatabaseAddresses): unknown;
  /** True for a step that Lightcone provides. Such a step runs no user code, and changes only the databases. */
  readonly isBuiltIn?: boolean;
}

/** `label` is how the output names the step. */
export type RealSetupStep = { readonly label: string } & (Launch | FunctionStep);

/** The addresses that are routed to a database's read replica. */
export interface ReplicaRoutes {
  /** The number of replicas that the services see. A single real replica serves all their addresses. */
  readonly count: number;
  /** The environment variables whose addresses are replaced with the replica's. */
  readonly variables: readonly string[];
  /** Within the fence, these hosts lead to the replica at any port of the database, and these ports at any host. */
  readonly hosts: readonly string[];
  readonly ports: readonly number[];
}

export interface RealDatabase extends ServerSpec {
  readonly kind: DatabaseName;
  readonly replica?: ReplicaRoutes | undefined;
  /** Within the fence, these ports lead to it at any host, besides its usual port. */
  readonly ports: readonly number[];
  /** Within the fence, these Unix sockets lead to it, besides its usual ones. */
  readonly socketPaths: readonly string[];
}

export interface RealProgram extends Pick<CheckedOperations, 'name' | 'recording' | 'timeoutMs' | 'atLeastOnce' | 'ignore' | 'accept'> {
  /** Clients ask the first service that listens. */
  readonly services: readonly RealService[];
  readonly databases: readonly RealDatabase[];
  /** The real paths of the project's SQLite databases. A session keeps them as they were at its start. */
  readonly sqliteFiles?: readonly string[];
  readonly setup: readonly RealSetupStep[];
  /** By origin, such as `https://payments.example`. */
  readonly hosts: ReadonlyMap<string, HostStub>;
  /** Answers for the origins that `hosts` lacks. Absent: calls to these fail. */
  readonly anyHost?: HostStub | undefined;
  /** The addresses of OpenID providers that the settings name. */
  readonly issuers?: readonly string[];
  /** The mail servers that the definition and the settings name, besides those on the usual ports. */
  readonly mailHosts: readonly (Endpoint & { readonly stub: HostStub | null })[];
  /** These get the contexts that `defineProgram` documents. */
  readonly prepare?: ((context: object) => unknown) | undefined;
  readonly operations: { readonly [name: string]: (context: object) => unknown };
  /** A command that uses the services, or the project's tests. It gets a fence of its own. */
  readonly client?: Launch | undefined;
  /** The `client` is the project's test command, so the services start only when they are needed. */
  readonly runsTests?: boolean;
  /** It runs on a copy, so the developer's own server may still have its port. */
  readonly isCopy?: boolean;
  /** Is told of the connections that the services open. */
  readonly watch?: ConnectionWatch | undefined;
  readonly state?: (() => unknown) | undefined;
  readonly check?: unknown;
  readonly settleMs?: number | undefined;
  /** A process whose last output matches, or any if it is true, may end by itself. It is then restarted. */
  readonly allowUncaught?: boolean | RegExp | undefined;
}
