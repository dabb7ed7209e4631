/** The section `tls` of a cluster: whom the watch trusts, and how it proves its own identity. */
import { type TlsSettings, tlsOf } from '../../../clusters/adapters/index.ts';
import type { JsonSchema, Validator } from '../../../verdicts/scenario/index.ts';
import { placed } from './placed.ts';
import { type Secrets, secretFields, secretOf, text } from './secret.ts';

export interface TlsInput extends Omit<TlsSettings, 'keyPassword'> {
  readonly keyPasswordFile?: string;
  readonly keyPasswordVariable?: string;
  readonly plainMonitoring?: boolean;
}

export const tlsSchema: JsonSchema = {
  type: 'object',
  description: 'encrypts every connection to this cluster; files are in PEM format',
  properties: {
    caFile: text('the certificates of the authorities that are trusted; without it those that Node.js trusts'),
    certificateFile: text('the client certificate, if the servers ask for one'),
    keyFile: text('the private key of the client certificate'),
    ...secretFields('keyPassword', 'the password of the key'),
    serverName: text("the name that the servers' certificates must have; without it the host of each address"),
    verify: {
      enum: ['full', 'ca', 'none'],
      default: 'full',
      description: "what is verified of a server's certificate: its authority and name, only its authority, or nothing",
    },
    plainMonitoring: {
      type: 'boolean',
      default: false,
      description: 'nats: only `clientServers` are encrypted, and the monitoring ports are not',
    },
  },
  additionalProperties: false,
};

/** Tries the files, so that an error names this section. Throws LC_WATCH and LC_FILE. */
export function tlsSettingsOf(input: TlsInput, source: string, path: string, secrets: Secrets, validator: Validator): TlsSettings {
  const settings = { ...input, keyPassword: secretOf('keyPassword', { ...input }, path, secrets, validator) };
  placed(source, path, () => tlsOf(settings, secrets.textOf));
  return settings;
}
