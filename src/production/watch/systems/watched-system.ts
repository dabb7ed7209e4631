/** A system that can be watched: how its servers are written and asked, and what things are called there. */

import type { CanaryServer, Encryption } from '../../../clusters/adapters/index.ts';
import type { View } from '../polling/view.ts';
import type { JsonFields } from './json/look-at-json.ts';
import type { StatusTable } from './postgres/status-table.ts';
import type { Words } from './words.ts';

export type Environment = { readonly [name: string]: string | undefined };
export type Look = (timeoutMs: number) => Promise<readonly View[]>;

/** Servers that can be asked. */
export interface Asking {
  readonly look: Look;
  readonly servers: readonly (CanaryServer & { readonly node: string })[];
  /** Ends the connections that `look` keeps open. */
  readonly close?: () => Promise<void>;
}

/** What a question needs besides addresses. */
export interface Access extends Encryption {
  /** May have a password where `password` is absent, under the name that the system's own tools use. */
  readonly environment: Environment;
  readonly password?: string | undefined;
  /** How often the data of all servers are compared. Absent: never. */
  readonly compareEveryMs?: number | undefined;
  /** Redis: the password of the Sentinels, if it differs. */
  readonly sentinelPassword?: string | undefined;
  /** Redis: whether servers that Sentinels or cluster nodes name may be contacted, and as which user. */
  readonly discover?: boolean | undefined;
  readonly discoverAs?: string | undefined;
  /** Where servers of one's own say in JSON whether they lead. */
  readonly answer?: JsonFields | undefined;
}

export interface WatchedSystem {
  readonly name: string;
  /** How an address is written. */
  readonly form: string;
  readonly words: Words;
  /** Whether a write needs the servers' majority. */
  readonly needsMajority: boolean;
  /** The observations that it takes to see that a replica commits writes of its own. `--once` makes them if the first shows a problem. */
  readonly looksForWriters?: number;
  /** The unit of positions. Null: the system has no comparable positions. */
  readonly unit: string | null;
  /** A position as the system writes it. */
  position(position: number): string;
  /** Prepares to ask the servers at these addresses. Throws LC_USAGE. The message contains no secret. */
  asking(addresses: readonly string[], access: Access): Asking;
}

/** How the servers of a system are recognised among the processes of this machine. */
export interface ServerProcess {
  /** The program's own name: the first word of its command line, without folders. */
  readonly program: RegExp;
  /** Tells it from others of the same program. */
  readonly argument?: RegExp;
  readonly usualPort: number;
  /** Says the port on the command line, where a server listens on several. */
  readonly option?: RegExp;
}

/** An entry of the table in `table.ts`. Other code asks for these optional features, and never for a system's name. */
export interface SystemDefinition extends WatchedSystem {
  /** As in sentences. */
  readonly title: string;
  /** The schemes of its addresses. The first is the usual one. */
  readonly schemes: readonly [string, ...string[]];
  /** Addresses alone do not suffice, so the help leaves it out. */
  readonly needsConfiguration?: true;
  /** For `watch init`. */
  readonly process?: ServerProcess;
  /** How `lightcone recover` is given its servers, if it can end a split brain there. */
  readonly recover?: { readonly scheme: string; readonly furtherAddresses?: readonly string[] };
  /** It takes `discover`, `discoverAs` and `sentinelPassword`. */
  readonly discovers?: true;
  /** It takes `compareEveryMs`. */
  readonly comparesData?: true;
  /** The servers for a canary, if clients use other addresses than those that are watched. Throws LC_USAGE. */
  clientServers?(addresses: readonly string[], watched: Asking['servers'], access: Access): Asking['servers'];
  statusTable?(servers: Asking['servers'], timeoutMs: number): StatusTable;
}
