/** Reads the certificates and the key that a user names. A wrong file is refused at the start, and never quoted. */
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { LightconeError, type OptionFields } from '../../../base/core/index.ts';
import type { Tls } from '../tls.ts';

/** Files are in PEM format. */
export interface TlsSettings {
  readonly caFile?: string | undefined;
  readonly certificateFile?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly keyPassword?: string | undefined;
  readonly serverName?: string | undefined;
  readonly verify?: Tls['verify'];
}

/** Throws LC_FILE. */
type TextOf = (file: string) => string;

export interface Encryption {
  /** If present, every connection is encrypted. */
  readonly tls?: TlsSettings | undefined;
  /** Default: paths are relative to the working directory. */
  readonly textOf?: TextOf | undefined;
}

export const ENCRYPTION_FIELDS: OptionFields<Encryption> = {
  tls: {
    otherNames: ['ssl'],
    fields: {
      caFile: { otherNames: ['ca'] },
      certificateFile: { otherNames: ['cert', 'certFile'] },
      keyFile: { otherNames: ['key'] },
      keyPassword: { otherNames: ['passphrase'] },
      serverName: 'refuse',
      verify: { otherNames: ['rejectUnauthorized'] },
    },
  },
  textOf: 'refuse',
};

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? 'unknown';

function refuse(sentence: string): never {
  throw new LightconeError('LC_USAGE', sentence);
}

function fileText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw new LightconeError('LC_FILE', `${path} cannot be read: ${codeOf(error)}`, { path }, error);
  }
}

function certificatesIn(file: string, textOf: TextOf): { readonly text: string; readonly first: X509Certificate } {
  const text = textOf(file);
  try {
    return { text, first: new X509Certificate(text) };
  } catch {
    return refuse(`${file} holds no certificate in PEM format`);
  }
}

function keyIn(file: string, passphrase: string, textOf: TextOf): { readonly text: string; readonly parsed: KeyObject } {
  const text = textOf(file);
  try {
    return { text, parsed: createPrivateKey({ key: text, passphrase }) };
  } catch {
    if (!text.includes('ENCRYPTED')) return refuse(`${file} holds no private key in PEM format`);
    return refuse(`the key in ${file} needs its password: name the right one as \`tls.keyPasswordFile\` in a configuration`);
  }
}

function clientOf({ certificateFile, keyFile, keyPassword = '' }: TlsSettings, textOf: TextOf): NonNullable<Tls['pem']> {
  if (certificateFile === undefined && keyFile === undefined) return {};
  if (certificateFile === undefined || keyFile === undefined)
    return refuse('a client certificate and its key go together: name both files');
  const certificates = certificatesIn(certificateFile, textOf);
  const key = keyIn(keyFile, keyPassword, textOf);
  if (!certificates.first.checkPrivateKey(key.parsed))
    refuse(`the key in ${keyFile} does not belong to the certificate in ${certificateFile}`);
  return { cert: certificates.text, key: key.text, passphrase: keyPassword };
}

/** Throws LC_USAGE and LC_FILE. */
export function tlsOf(settings: TlsSettings, textOf: TextOf = fileText): Tls {
  const { caFile, serverName, verify = 'full' } = settings;
  if (verify === 'ca' && caFile === undefined)
    refuse('verifying only the authority needs a CA file, because public authorities sign certificates for everybody');
  const options = { ...(caFile === undefined ? {} : { ca: certificatesIn(caFile, textOf).text }), ...clientOf(settings, textOf) };
  try {
    const tls: Tls = { context: createSecureContext(options), verify, ...(serverName === undefined ? {} : { serverName }) };
    // Not enumerable, so that no log or JSON of an address shows the key.
    return Object.defineProperty(tls, 'pem', { value: options });
  } catch (error) {
    return refuse(`${settings.certificateFile ?? caFile} cannot be used for TLS (${codeOf(error)})`);
  }
}
