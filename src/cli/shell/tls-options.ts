/** The options that encrypt connections to the user's servers. */
import type { TlsSettings } from '../../clusters/adapters/index.ts';
import type { Arguments } from './arguments.ts';
import type { Option } from './verb.ts';

const tlsFile = (name: string, summary: string): Option => ({ name, kind: 'text', value: 'FILE', summary, excludes: ['config'] });

export const tlsOptions: readonly Option[] = [
  { name: 'tls', kind: 'flag', summary: "encrypt every connection, and verify the servers' certificates", excludes: ['config'] },
  tlsFile('tls-ca', 'like --tls, but trust the authorities in this PEM file'),
  tlsFile('tls-cert', 'like --tls, with this client certificate'),
  tlsFile('tls-key', 'the private key of --tls-cert'),
];

export function tlsSettings(args: Arguments): TlsSettings | undefined {
  if (!tlsOptions.some(({ name }) => args.has(name))) return undefined;
  return { caFile: args.text('tls-ca'), certificateFile: args.text('tls-cert'), keyFile: args.text('tls-key') };
}
