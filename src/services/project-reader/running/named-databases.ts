/** What the settings of a running service say about the servers to which it has not been seen to connect. */
import { attempt } from '../../../base/node/attempt.ts';
import { envFilesAround, type Variables } from '../../definition/index.ts';
import { type CopySource, sourceOfUrl } from '../../real-runner/index.ts';
import { type Address, findAddresses, kindAtPort } from '../../server-addresses/index.ts';
import { readOwnSettings } from '../real/own-settings.ts';

const NOT_FOR_DEVELOPMENT = /TEST|SHADOW|PROD|STAGING|REPLICA/i;

function urlOf({ variable, kind, host = '', port }: ReturnType<typeof findAddresses>[number], variables: Variables): string {
  const value = variables[variable] ?? '';
  if (value.includes('://')) return value;
  const prefix = variable.replace(/(HOST(_?NAME)?|SERVER|PORT)$/, '');
  const find = (...endings: readonly string[]): string =>
    encodeURIComponent(endings.map((each) => variables[prefix + each]).find(Boolean) ?? '');
  const login = `${find('USER', 'USERNAME')}:${find('PASSWORD', 'PASS', 'PWD')}`;
  return `${kind ?? kindAtPort(port ?? 0)}://${login}@${host}${port === undefined ? '' : `:${port}`}/${find('DATABASE', 'NAME', 'DB')}`;
}

/** `sources` has at most one database of each kind, and none of a kind for which the variables name several. */
export function readNamedDatabases(
  cwd: string,
  given: Variables,
): { readonly addresses: readonly Address[]; readonly sources: readonly CopySource[] } {
  const { addresses, loaded } = readOwnSettings([cwd], envFilesAround(cwd), given);
  const variables = { ...loaded, ...given };
  const all = findAddresses(variables).flatMap((address) =>
    NOT_FOR_DEVELOPMENT.test(address.variable) ? [] : (attempt(() => sourceOfUrl(urlOf(address, variables))) ?? []),
  );
  const sources = all.filter((source) => {
    const ofKind = all.filter(({ kind }) => kind === source.kind);
    return source === ofKind[0] && ofKind.every(({ name }) => name === source.name);
  });
  return { addresses, sources };
}
