/** What a `Machine` asks of its agent. Each order gets one reply with its `id`, which may carry a socket. */
import type { Command, Endpoint, Variables } from '../program.ts';
import type { Refusal } from './refusals.ts';

export interface FenceLayout {
  readonly hostname: string;
  /** The ids of its processes begin here, so that they differ from those of other instances. */
  readonly firstPid: number;
  /** For the files that replace those of the system. */
  readonly folder: string;
  /** The namespace of process ids in which Lightcone itself runs. */
  readonly outerNamespace: string;
  readonly tools: { readonly ip: string; readonly mount: string; readonly nft: string };
  /** The file with the certificate that services trust. */
  readonly certificate: string;
  /** Folders that stay visible although they are below /run. */
  readonly keptFolders: readonly string[];
  /** Host names that get no address. */
  readonly unknownNames: readonly string[];
  /** The host names of read replicas. */
  readonly replicaNames?: readonly string[];
}

/** A Unix socket at `path` leads to the socket `target`, or nowhere. */
export interface SocketRoute {
  readonly path: string;
  readonly target: string | null;
}

export type Order =
  | { readonly do: 'fence'; readonly layout: FenceLayout }
  | { readonly do: 'route-sockets'; readonly routes: readonly SocketRoute[] }
  | { readonly do: 'listen'; readonly port: number }
  | { readonly do: 'connect'; readonly endpoint: Endpoint }
  /** The reply comes when the process has ended. */
  | { readonly do: 'run'; readonly command: Command; readonly env: Variables; readonly logFile: string }
  | { readonly do: 'list-refusals' }
  | { readonly do: 'kill' };

export interface Reply {
  readonly id: number;
  readonly error?: string;
  readonly refusals?: readonly Refusal[];
  /** Of `run`: the exit code, or the name of the signal. */
  readonly ending?: number | string;
}
