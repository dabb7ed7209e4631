/** The file of `--hosts`: for each server, the commands that act on its host. They are argument lists, and no shell reads them. */
import { type JsonSchema, Validator } from '../../verdicts/scenario/index.ts';

const actions = {
  copy: 'PostgreSQL: runs `pg_basebackup` into `{copyFolder}`; without it, `recover` takes the copy itself',
  stop: 'stops the server',
  rewind: 'PostgreSQL: runs `pg_rewind --write-recovery-conf` against `{keepHost}` and `{keepPort}`',
  replace: "moves the server's data folder away; for PostgreSQL, it then runs `pg_basebackup --write-recovery-conf`",
  configure: "PostgreSQL: runs `sh {script}` as the server's user, which puts its own configuration back before the start",
  start: 'starts the server, and ends',
} as const;

export type HostAction = keyof typeof actions;
export type HostCommands = { readonly [node: string]: { readonly [field in HostAction | 'inherit']?: readonly string[] } };

/** The login variables of `recover`. In a host command, they would override the program's own password file. */
const LOGINS = /^(PGPASSWORD|PGPASSFILE|REDISCLI_AUTH|REDIS_SENTINEL_PASSWORD|ETCDCTL_USER|ETCDCTL_PASSWORD|PATRONI_RESTAPI_PASSWORD)$/;

/** The variables that a command does not get. A started server gets no login, because it would use that for replication. */
export const withheldFrom = ({ inherit = [] }: HostCommands[string], action?: HostAction): readonly string[] =>
  Object.keys(process.env).filter((name) =>
    action === 'start' ? LOGINS.test(name) || name.startsWith('ETCDCTL_') : LOGINS.test(name) && !inherit.includes(name),
  );

export const adviseInherit = (hosts: HostCommands, nodes: readonly string[]): readonly string[] =>
  nodes.flatMap((node) => {
    const names = hosts[node] === undefined ? '' : withheldFrom(hosts[node]).join(', ');
    return names === '' ? [] : [`the commands of ${node} do not get ${names}: if needed, add \`inherit: [${names}]\` beside them`];
  });

/** Whether the resync uses the address by which the winner was named. */
export const usesKeepHost = ({ rewind, replace }: HostCommands[string] = {}): boolean =>
  (rewind ?? replace) === undefined || `${rewind} ${replace}`.includes('{keepHost}');

/** The names that may stand in braces in an argument. The last three are for etcd. */
const placeholders = ['host', 'port', 'keepHost', 'keepPort', 'copyFolder', 'script', 'name', 'peerUrls', 'initialCluster'];
/** `${name}` is left to the shell that the command may start. */
const PLACEHOLDER = /(?<!\$)\{([A-Za-z]+)\}/g;

const command = (description: string): JsonSchema => ({ type: 'array', minItems: 1, items: { type: 'string' }, description });

const inherit = 'the login variables of `recover` that the commands inherit, such as PGPASSWORD';
const schema: JsonSchema = {
  type: 'object',
  properties: {
    recover: { const: 1 },
    hosts: {
      type: 'object',
      additionalProperties: {
        type: 'object',
        properties: Object.fromEntries(Object.entries({ ...actions, inherit }).map(([name, text]) => [name, command(text)])),
        additionalProperties: false,
      },
    },
  },
  required: ['recover', 'hosts'],
  additionalProperties: false,
};

/** Errors show the value that is wrong, and a command may hold a password. */
function withoutTexts(value: unknown): unknown {
  if (typeof value === 'string') return '...';
  if (Array.isArray(value)) return value.map(withoutTexts);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([field, part]) => [field, withoutTexts(part)]));
}

/** Throws LC_USAGE. */
export function parseHostCommands(value: unknown, source: string): HostCommands {
  const validator = new Validator(source, 'LC_USAGE', 'the file of host commands');
  validator.check(schema, withoutTexts(value), '');
  const { hosts } = value as { readonly hosts: HostCommands };
  for (const [node, commands] of Object.entries(hosts)) {
    if (!/^[^\s/@]+:\d+$/.test(node)) validator.refuse('hosts', 'must name each server as HOST:PORT', node.replace(/.*@/s, ''));
    for (const name of commands.inherit?.filter((one) => !LOGINS.test(one)) ?? [])
      validator.refuse(`hosts.${node}.inherit`, 'may name only the login variables of `recover`, such as PGPASSWORD', name.split('=')[0]);
    for (const [action, words] of Object.entries(commands))
      for (const [written, name = ''] of words.join(' ').matchAll(PLACEHOLDER))
        if (!placeholders.includes(name))
          validator.refuse(`hosts.${node}.${action}`, `may have only these names in braces: ${placeholders.join(', ')}`, written);
  }
  return hosts;
}

export function withValues(words: readonly string[], values: { readonly [name: string]: string }): readonly string[] {
  return words.map((word) => word.replace(PLACEHOLDER, (written, name: string) => values[name] ?? written));
}

/** `HOST:PORT` in its parts. An IPv6 address loses its brackets. */
export function hostAndPort(node: string): { readonly host: string; readonly port: string } {
  const colon = node.lastIndexOf(':');
  return { host: node.slice(0, colon).replace(/^\[|\]$/g, ''), port: node.slice(colon + 1) };
}
