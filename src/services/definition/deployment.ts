/** The processes of a program: its services with their instances, and the third-party hosts that it calls. */
import { existsSync, realpathSync } from 'node:fs';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { type FieldTable, findFieldMistake, LightconeError, type OptionFields } from '../../base/core/index.ts';
import type { ServiceDefinition } from './definition.ts';
import type { CheckedHost, HostStub } from './hosts.ts';
import { describesMachine } from './machine-paths.ts';
import { checkedCommand, checkedShellCommand, START_FIELDS, type StartCommand, type StartFields } from './start-fields.ts';

/** One of several services of a program. Its instances are named `api-1`, `api-2` and so on. */
export interface NamedService extends Partial<Pick<ServiceDefinition, 'entry' | 'env'>>, StartFields {
  /** In place of `entry`: a line for `sh -c`, such as `celery -A shop worker`. Only `lightcone check` runs it. */
  readonly command?: string;
  /** The number of instances. The default is 1, but `lightcone check` runs 2 of the first service. */
  readonly nodes?: number;
  /** The port that it listens on. The default is 8080, which it also finds in `PORT`. Null: it has none. */
  readonly port?: number | null;
}

export interface Instance {
  readonly name: string;
  /** Null in a program with one `entry`. */
  readonly service: string | null;
  readonly entry: URL;
  readonly command?: StartCommand | undefined;
  readonly port: number | null;
  /** The definition names its port. A service with the default one may be a worker. */
  readonly mustListen?: boolean;
  readonly env: ServiceDefinition['env'];
}

export const PORT = 8080;
export const MOST_NODES = 15;

export function refuseDefinition(source: string, what: string): never {
  throw new LightconeError('LC_USAGE', `${source}: ${what}`, { source });
}

/** Throws LC_USAGE for any unknown field. `path` leads to the object within the definition, or is empty. */
export function checkDefinitionFields(source: string, path: string, given: unknown, fields: FieldTable): void {
  const mistake = findFieldMistake(source, given, fields, { unknown: 'refuse' }, path === '' ? '' : `${path}.`);
  if (mistake !== null) throw new LightconeError('LC_USAGE', mistake.message, { source });
}

/** The fields of an option that maps names to values. Throws LC_USAGE unless it is such an object with at least one field. */
export function namedIn(given: unknown, field: string, source: string): readonly (readonly [string, unknown])[] {
  const entries = typeof given === 'object' && given !== null && !Array.isArray(given) ? Object.entries(given) : [];
  return entries.length > 0 ? entries : refuseDefinition(source, `\`${field}\` must be an object with at least one field`);
}

export function checkEnv(env: unknown, path: string, source: string): void {
  if (env !== undefined && typeof env !== 'function' && (typeof env !== 'object' || env === null))
    refuseDefinition(source, `\`${path}env\` must be an object or a function`);
}

export interface CheckedStart {
  /** For a service with a `command`, the file of the definition. */
  readonly entry: URL;
  readonly command: StartCommand;
}

/** Checks the fields that start a service. `path` is what stands before their names in a message. */
export function checkedStart(given: { readonly [field: string]: unknown }, path: string, source: string, base: URL): CheckedStart {
  const { entry, command, nodes = 1, port, env } = given;
  const refuse = (field: string, what: string): never => refuseDefinition(source, `\`${path}${field}\` must be ${what}`);
  const isWithin = (value: unknown, most: number): boolean =>
    Number.isInteger(value) && (value as number) >= 1 && (value as number) <= most;
  if (command === undefined && typeof entry !== 'string' && !(entry instanceof URL)) return refuse('entry', 'the path of a module');
  if (!isWithin(nodes, MOST_NODES)) refuse('nodes', `1 to ${MOST_NODES}, not ${JSON.stringify(nodes)}`);
  if (port !== undefined && !(port === null && path !== '') && !isWithin(port, 65_535))
    refuse('port', `1 to 65535, not ${JSON.stringify(port)}`);
  checkEnv(env, path, source);
  if (command !== undefined) return { entry: base, command: checkedShellCommand(given, path, source, base) };
  return { entry: checkedEntry(entry as string | URL, path, source, base), command: checkedCommand(given, path, source, base) };
}

function checkedEntry(entry: string | URL, path: string, source: string, base: URL): URL {
  const isPath = typeof entry === 'string' && !entry.startsWith('file:');
  const url = isPath ? pathToFileURL(resolve(fileURLToPath(new URL('.', base)), entry)) : new URL(entry);
  if (url.protocol === 'file:' && existsSync(url)) {
    const real = realpathSync(url);
    if (describesMachine(real))
      refuseDefinition(
        source,
        `\`${path}entry\` must be outside /dev, /proc and /sys, which a simulated node has for itself: move ${real}`,
      );
    return url;
  }
  throw new LightconeError(
    'LC_FILE',
    `${source}: \`${path}entry\` ${String(entry)} cannot be read: there is no such file${isPath ? ` in ${fileURLToPath(new URL('.', base))}` : ''}`,
    { source },
  );
}

const SERVICE_FIELDS: OptionFields<NamedService> = {
  entry: 'refuse',
  command: 'refuse',
  nodes: 'refuse',
  port: 'refuse',
  env: 'refuse',
  ...START_FIELDS,
};

/** Throws LC_USAGE or LC_FILE. */
export function checkedInstances(services: unknown, source: string, base: URL): readonly Instance[] {
  const instances = namedIn(services, 'services', source).flatMap(([service, given]) => {
    if (!/^[a-z]([a-z0-9-]*[a-z0-9])?$/.test(service) || /-\d+$|^localhost$/.test(service) || /^(redis|postgres)$/.test(service))
      refuseDefinition(
        source,
        `${JSON.stringify(service)} cannot name a service: use a host name in lower case, such as api or mail-worker`,
      );
    const fields = Object.fromEntries(namedIn(given, `services.${service}`, source));
    checkDefinitionFields(source, `services.${service}`, fields, SERVICE_FIELDS);
    const { entry, command } = checkedStart(fields, `services.${service}.`, source, base);
    const { nodes = 1, port = PORT, env } = given as NamedService;
    return Array.from({ length: nodes }, (_, i) => ({
      name: `${service}-${i + 1}`,
      service,
      entry,
      command,
      port,
      mustListen: typeof fields.port === 'number',
      env,
    }));
  });
  if (instances.length > MOST_NODES) refuseDefinition(source, `\`services\` has ${instances.length} instances; the limit is ${MOST_NODES}`);
  return instances;
}

export const isMailOrigin = (key: string): boolean => /^smtps?:/.test(key);

/** Without the mail servers. `taken`: the names of the program's other nodes. Throws LC_USAGE. */
export function checkedHosts(hosts: unknown, taken: readonly string[], source: string): readonly CheckedHost[] {
  const names = new Set(taken);
  return namedIn(hosts, 'hosts', source).flatMap(([key, stub]) => {
    if (isMailOrigin(key)) return [];
    const url = URL.canParse(key) ? new URL(key) : null;
    if (url === null || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/` || url.hostname.startsWith('['))
      return refuseDefinition(source, 'each key of `hosts` must be an origin without path or password, such as https://payments.example');
    if (typeof stub !== 'function') refuseDefinition(source, `the host ${key} must be a function from a Request to a Response`);
    const port = Number(url.port || (url.protocol === 'https:' ? 443 : 80));
    const hostname = url.hostname === 'localhost' ? '127.0.0.1' : url.hostname;
    const name = isIP(hostname) === 0 ? hostname : `${hostname}-${port}`;
    if (names.has(name)) refuseDefinition(source, `the host ${key} has the name of another node, ${name}`);
    names.add(name);
    return { key, name, origin: url.origin, hostname, port, stub: stub as HostStub };
  });
}
