/** A program to be simulated, as its user describes it: a file's default export, or an argument in a test. */
import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { LightconeError } from '../core/index.ts';
import type { FaultKind } from '../scenario/index.ts';
import { type DatabaseName, databaseNames, type EngineChoice, isEngineChoice } from './databases.ts';
import { checkedSetup, type Setup } from './setup.ts';

/** Where a node of the program is reached by the others and by clients. */
export interface NodeAddress {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly url: string;
  /** The node's data folder. It is empty at first and survives restarts. */
  readonly folder: string;
}

type Environment = { readonly [name: string]: string };

/** Where each database is reached, if the program has it. */
export type DatabaseAddresses = { readonly [name in DatabaseName]: Omit<NodeAddress, 'folder'> };

/** How a program is started. */
export interface ServiceDefinition {
  /** Default: the file name of the entry. */
  readonly name?: string;
  /** The module that `node` would be started with; a text is a path from the file that holds this definition. */
  readonly entry: string | URL;
  /** The number of instances. The default is 3. */
  readonly nodes?: number;
  /** Built-in databases. Each is an additional node with the name that it has here. */
  readonly databases?: readonly DatabaseName[];
  /**
   * What answers as the databases: the `real` servers or their `stand-in`s, for all or for each by name. The default is
   * `LIGHTCONE_ENGINE`, or else the real server where it can run.
   */
  readonly engine?: EngineChoice;
  /**
   * Prepares the databases once; every run starts from the result. A `.sql` file, a folder of them, a script that gets the
   * environment of the first node, or a function. A text is a path, like `entry`.
   */
  readonly setup?: string | URL | ((databases: DatabaseAddresses) => unknown);
  /**
   * Environment variables in addition to `PORT` (the port to listen on), `HOSTNAME` and `DATA_DIR` (the node's `folder`). A
   * function receives the addresses of this node, of all nodes, and of the databases.
   */
  readonly env?: Environment | ((self: NodeAddress, all: readonly NodeAddress[], databases: DatabaseAddresses) => Environment);
}

export interface ProgramDefinition extends ServiceDefinition {
  /** The kinds of fault. The default is partition, kill and pause. */
  readonly faults?: readonly FaultKind[];
  /** What the service promises. `kv`: each key is a linearizable register. */
  readonly model: 'kv';
  /** Writes at the node that `url` names. The write is acknowledged if this resolves and the response is ok. */
  write(url: string, key: string, value: number): Promise<unknown>;
  /** Returns the value of the key, or null if it has none. Rejects if the service did not answer. */
  read(url: string, key: string): Promise<unknown>;
}

/** The faults that programs support. */
export const programFaults: readonly FaultKind[] = [
  ...(['partition', 'loss', 'delay', 'duplicate', 'reorder', 'kill', 'restart', 'pause'] as const),
  ...(['power-loss', 'disk-loss', 'disk-full', 'slow-disk'] as const),
];

/**
 * Describes a Node.js service for `checkProgram` and `lightcone simulate`: how it starts, which faults it must survive, and how
 * clients use it. The definition is validated when it is used.
 *
 * @example
 * ```ts
 * import { defineProgram } from 'lightcone';
 *
 * export default defineProgram({
 *   entry: new URL('./server.js', import.meta.url),
 *   nodes: 3,
 *   faults: ['partition', 'kill'],
 *   model: 'kv',
 *   write: (url, key, value) => fetch(`${url}/kv/${key}`, { method: 'PUT', body: JSON.stringify(value) }),
 *   read: async (url, key) => (await fetch(`${url}/kv/${key}`)).json(),
 * });
 * ```
 */
export const defineProgram = (definition: ProgramDefinition): ProgramDefinition => definition;

export interface CheckedService extends ServiceDefinition {
  readonly name: string;
  readonly entry: URL;
  readonly nodes: number;
  readonly databases: readonly DatabaseName[];
  readonly checkedSetup?: Setup<DatabaseAddresses> | undefined;
}

export interface CheckedProgram extends ProgramDefinition, CheckedService {
  readonly name: string;
  readonly entry: URL;
  readonly nodes: number;
  readonly databases: readonly DatabaseName[];
  readonly faults: readonly FaultKind[];
}

/** Returns whether a value, such as the default export of a module, is a program definition. */
export const isProgram = (value: unknown): boolean => typeof value === 'object' && value !== null && 'entry' in value;

type Given = { readonly [field: string]: unknown };

const ofService = ['name', 'entry', 'nodes', 'databases', 'engine', 'setup', 'env'];
const ofProgram = [...ofService, 'faults', 'model', 'write', 'read'];
const MOST_NODES = 15;

const refuse = (source: string, what: string): never => {
  throw new LightconeError('LC_USAGE', `${source}: ${what}`, { source });
};

/** Throws LC_USAGE or LC_FILE with what is wrong; `source` names what holds the definition, and relative paths begin at `base`. */
export function checkedService(given: Given, source: string, base: URL, known = ofService): CheckedService {
  const { nodes = 3, databases = [], entry, env, name } = given;
  const stray = Object.keys(given).find((field) => !known.includes(field));
  if (stray !== undefined) return refuse(source, `a program has no \`${stray}\`; it has ${known.join(', ')}`);
  if (typeof entry !== 'string' && !(entry instanceof URL)) return refuse(source, '`entry` must be the path of a module');
  if (name !== undefined && typeof name !== 'string') return refuse(source, `\`name\` must be text, not ${JSON.stringify(name)}`);
  if (!Number.isInteger(nodes) || (nodes as number) < 1 || (nodes as number) > MOST_NODES)
    return refuse(source, `\`nodes\` must be 1 to ${MOST_NODES}, not ${JSON.stringify(nodes)}`);
  if (!Array.isArray(databases) || new Set(databases).size < databases.length)
    return refuse(source, `\`databases\` must be a list that has each once, not ${JSON.stringify(databases)}`);
  const unknown: unknown = databases.find((database) => !databaseNames.includes(database));
  if (unknown !== undefined)
    return refuse(source, `\`databases\` does not know ${JSON.stringify(unknown)}; there are: ${databaseNames.join(', ')}`);
  if (given.engine !== undefined && !isEngineChoice(given.engine))
    return refuse(source, `\`engine\` must be real or stand-in, for all databases or by name, not ${JSON.stringify(given.engine)}`);
  if (env !== undefined && typeof env !== 'function' && (typeof env !== 'object' || env === null))
    return refuse(source, '`env` must be an object or a function');
  const url = typeof entry === 'string' && !entry.startsWith('file:') ? pathToFileURL(resolve(folderOf(base), entry)) : new URL(entry);
  if (url.protocol !== 'file:' || !existsSync(url))
    throw new LightconeError('LC_FILE', `${source}: \`entry\` ${String(entry)} cannot be read: there is no such file`, { source });
  const service = given as unknown as ServiceDefinition;
  const setup = given.setup === undefined ? {} : { checkedSetup: checkedSetup<DatabaseAddresses>(given.setup, databases, source, base) };
  return { ...service, ...setup, name: name ?? basename(fileURLToPath(url)), entry: url, nodes: nodes as number, databases };
}

const folderOf = (base: URL): string => fileURLToPath(new URL('.', base));

/** The same for a program with its clients. */
export function checkedProgram(value: unknown, source: string, base: URL): CheckedProgram {
  if (!isProgram(value)) return refuse(source, 'its default export must be a program made with defineProgram (lightcone/programs)');
  const given = value as Given;
  const service = checkedService(given, source, base, ofProgram);
  const { faults = ['partition', 'kill', 'pause'], model } = given;
  for (const field of ['write', 'read']) if (typeof given[field] !== 'function') return refuse(source, `\`${field}\` must be a function`);
  if (model !== 'kv') return refuse(source, `\`model\` must be kv, not ${JSON.stringify(model)}`);
  if (!Array.isArray(faults)) return refuse(source, '`faults` must be a list');
  const strange: unknown = faults.find((fault) => !programFaults.includes(fault));
  if (strange !== undefined)
    return refuse(source, `\`faults\` does not know ${JSON.stringify(strange)}; there are: ${programFaults.join(', ')}`);
  return { ...(given as unknown as ProgramDefinition), ...service, faults };
}
