/** Certificates that a test makes with `openssl`, as NAME.pem and NAME.key in a folder. */
import { execFileSync, spawnSync } from 'node:child_process';

export const hasOpenssl = spawnSync('openssl', ['version']).status === 0;

const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes';

/**
 * The authority `ca` signs `server` (for 127.0.0.1), `misnamed` (for db.test), `expired` and `client` (for the user postgres). The
 * authority `other-ca` signs `stranger`. `locked.key` is the client's key with the password `hidden`.
 */
export function makeCertificates(folder: string): void {
  const openssl = (line: string): void => void execFileSync('openssl', line.split(' '), { cwd: folder, stdio: 'pipe' });
  const make = (name: string, subject: string, more = ''): void =>
    openssl(`req -x509 ${NEW_KEY} -keyout ${name}.key -out ${name}.pem -days 2 -subj /CN=${subject}${more}`);
  const signed = (ca: string): string => ` -CA ${ca}.pem -CAkey ${ca}.key -addext basicConstraints=CA:FALSE`;
  for (const ca of ['ca', 'other-ca']) make(ca, ca);
  make('server', 'server', `${signed('ca')} -addext subjectAltName=IP:127.0.0.1`);
  make('misnamed', 'misnamed', `${signed('ca')} -addext subjectAltName=DNS:db.test`);
  make('client', 'postgres', signed('ca'));
  make('stranger', 'postgres', signed('other-ca'));
  openssl('pkey -in client.key -aes128 -passout pass:hidden -out locked.key');
  openssl(`req ${NEW_KEY} -keyout expired.key -out expired.csr -subj /CN=expired`);
  // Valid only until the second in which it is made.
  openssl('x509 -req -in expired.csr -CA ca.pem -CAkey ca.key -days 0 -out expired.pem');
}
