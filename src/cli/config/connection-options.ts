/** The options of `lightcone config` that say how to reach a store. */
import { readFileSync } from 'node:fs';
import { DEFAULT_ENDPOINTS, type StoreOptions } from '../../libraries/store/client/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { parseTime } from '../shell/duration.ts';
import { fileError } from '../shell/output-file.ts';
import { secretText } from '../shell/secret.ts';
import type { Io, Option } from '../shell/verb.ts';

const credentials: readonly Option[] = [
  { name: 'cacert', kind: 'text', value: 'FILE', summary: 'the authority that signed the certificates of the servers' },
  { name: 'cert', kind: 'text', value: 'FILE', summary: 'the certificate for mutual TLS' },
  { name: 'key', kind: 'text', value: 'FILE', summary: 'the key of that certificate' },
  { name: 'user', kind: 'text', value: 'NAME', summary: "the user for etcd's login" },
  { name: 'password', kind: 'text', value: 'SOURCE', summary: 'where the password is: env:NAME or file:PATH' },
];

export const connectionOptions: readonly Option[] = [
  {
    name: 'endpoints',
    kind: 'text',
    value: 'URLS',
    summary: 'the members, joined by commas; default: LIGHTCONE_ENDPOINTS, else ports 2379, 2381 and 2383 of this machine',
  },
  { name: 'timeout', kind: 'text', value: 'TIME', default: '10s', summary: 'how long a request may take, with its retries' },
  ...credentials,
];

export const targetOptions: readonly Option[] = credentials.map((option) => ({
  ...option,
  name: `to-${option.name}`,
  summary: `copy: --${option.name} for the target`,
}));

/** `side` is `to-` for the target of a copy, which never gets the credentials of the source. */
export function storeOptionsOf(args: Arguments, io: Io, endpoints = args.text('endpoints'), side: '' | 'to-' = ''): StoreOptions {
  const file = (name: string): Buffer | undefined => {
    const path = args.text(side + name);
    try {
      return path === undefined ? undefined : readFileSync(path);
    } catch (error) {
      throw fileError(error, path);
    }
  };
  const tls = { ca: file('cacert'), cert: file('cert'), key: file('key') };
  const [user, password, timeout] = [args.text(`${side}user`), args.text(`${side}password`), args.text('timeout')];
  if (password !== undefined && !/^(env|file):./.test(password))
    throw usageError(`--${side}password takes env:NAME or file:PATH, because other users of this machine can read arguments`);
  return {
    endpoints: endpoints ?? io.environment.LIGHTCONE_ENDPOINTS ?? DEFAULT_ENDPOINTS,
    tls: Object.values(tls).some((pem) => pem !== undefined) ? tls : undefined,
    user,
    password: password === undefined ? undefined : secretText(password, io),
    timeoutMs: timeout === undefined ? undefined : parseTime('timeout', timeout),
  };
}
