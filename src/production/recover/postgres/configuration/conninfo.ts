/** libpq's connection strings, as keywords or as a URI, and the names in `synchronous_standby_names`. */

/** One `keyword = value`. JavaScript and PostgreSQL read this pattern alike. */
export const PAIR = String.raw`(\w+)\s*=\s*('(?:[^'\\]|\\.)*'|(?!')(?:[^\s\\]|\\.)*)`;
const URI = /^postgres(?:ql)?:\/\/(?:([^:@/]*)(?::([^@/]*))?@)?([^/?]*)[^?]*(?:\?(.*))?$/s;

export type Conninfo = ReadonlyMap<string, string>;

const decode = (text: string): string => text.replace(/(%[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString());

function uriPairs([, user = '', password = '', authority = '', query = '']: RegExpExecArray): readonly (readonly [string, string])[] {
  const addresses = authority.split(',').map((address) => /^\[?(.*?)\]?(?::(\d+))?$/s.exec(address));
  const host = addresses.map((parts) => parts?.[1]).join();
  const port = addresses.map((parts) => parts?.[2]).join();
  const pairs = [...Object.entries({ user, password, host, port }), ...query.split('&').map((pair) => pair.split('='))];
  return pairs.map(([name = '', value = '']) => [decode(name), decode(value)]);
}

/** Empty values are left out. */
export function parseConninfo(text: string): Conninfo {
  const uri = URI.exec(text);
  const unquote = (value: string): string => (value.startsWith("'") ? value.slice(1, -1) : value).replace(/\\(.)/gs, '$1');
  const pairs =
    uri === null
      ? [...text.matchAll(new RegExp(PAIR, 'gs'))].map(([, name = '', value = '']) => [name, unquote(value)] as const)
      : uriPairs(uri);
  return new Map([...new Map(pairs)].filter(([, value]) => value !== ''));
}

export function formatConninfo(values: { readonly [keyword: string]: string | number }): string {
  const quote = (value: string): string => (/^[\w.:-]+$/.test(value) ? value : `'${value.replace(/['\\]/g, '\\$&')}'`);
  return Object.entries(values)
    .map(([keyword, value]) => `${keyword}=${quote(String(value))}`)
    .join(' ');
}

export const optionsMatching = (conninfo: Conninfo, keywords: RegExp): { readonly [keyword: string]: string } =>
  Object.fromEntries([...conninfo].filter(([keyword]) => keywords.test(keyword)));

/** Whether the connection string leads to this primary. With several hosts, libpq must have been told to look for a primary. */
export function leadsTo(conninfo: Conninfo, primary: { readonly host: string; readonly port: number }): boolean {
  const hosts = (conninfo.get('hostaddr') ?? conninfo.get('host') ?? '').split(',');
  const ports = (conninfo.get('port') ?? '').split(',');
  if (hosts.length > 1 && !['read-write', 'primary'].includes(conninfo.get('target_session_attrs') ?? '')) return false;
  return hosts.some((host, i) => host === primary.host && Number((ports[i] ?? ports[0]) || 5432) === primary.port);
}

/** Whether a value of `synchronous_standby_names` has this name. `*` counts only as itself. */
export function listsStandby(setting: string, name: string): boolean {
  const list = setting.replace(/^\s*(?:(?:any|first)\s+)?\d+\s*\(/i, '');
  const names = [...list.matchAll(/"((?:[^"]|"")*)"|[^\s,()]+/g)].map(([bare, quoted]) => quoted?.replaceAll('""', '"') ?? bare);
  return names.some((listed) => listed.toLowerCase() === name.toLowerCase());
}
