import { once } from 'node:events';
import { duplexPair } from 'node:stream';
import { connect, TLSSocket } from 'node:tls';
import { expect, it } from 'vitest';
import { Authority } from './certificates.ts';

const authority = new Authority();

async function handshake(issuedFor: string, host: string, trusted = authority): Promise<string> {
  const [near, far] = duplexPair();
  new TLSSocket(far as never, { isServer: true, secureContext: authority.contextFor(issuedFor) }).on('error', () => {});
  const client = connect({ socket: near, host, ca: trusted.certificate.toString() });
  return once(client, 'secureConnect').then(
    () => 'trusted',
    (error) => error.code,
  );
}

it.each(['payments.example', '10.1.2.3', `${'a'.repeat(60)}.${'b'.repeat(60)}.example`])(
  'a client trusts the certificate of %s',
  async (host) => {
    expect(await handshake(host, host)).toBe('trusted');
  },
);

it('a client trusts no certificate of another host, or of another search', async () => {
  expect(await handshake('a.example', 'b.example')).toBe('ERR_TLS_CERT_ALTNAME_INVALID');
  expect(await handshake('a.example', 'a.example', new Authority())).toBe('UNABLE_TO_VERIFY_LEAF_SIGNATURE');
});
