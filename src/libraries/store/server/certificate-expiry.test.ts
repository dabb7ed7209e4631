import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ownFolder } from '../../../../test/support/command-line.ts';
import { hasOpenssl, makeCertificates } from '../../../../test/support/own-certificates.ts';
import { CertificateExpiry } from './certificate-expiry.ts';

const DAY_MS = 86_400_000;
const folder = ownFolder('certificate-expiry');

it.skipIf(!hasOpenssl)('a member warns once a day from 30 days before its certificate or its authority expires (needs openssl)', () => {
  makeCertificates(folder);
  const read = (...names: string[]): Buffer => Buffer.concat(names.map((name) => readFileSync(join(folder, name))));
  const lines: string[] = [];
  // The expired certificate stands for an old authority that is still in the file.
  const tls = { cert: read('server.pem'), key: read('server.key'), ca: read('expired.pem', 'ca.pem') };
  const expiry = new CertificateExpiry(tls, (line) => lines.push(line));
  const linesAt = (days: number): string[] => {
    expiry.warnIfDue(Date.now() + days * DAY_MS);
    return lines.splice(0).map((line) => line.replace(/ on .*/, ''));
  };
  const warnings = ['has a certificate that expires', 'has an authority whose certificate expires'];
  expect([-29, -27.3, -27.2, -26.3, 1.5].map(linesAt)).toEqual([[], warnings, [], warnings, warnings]);
  expect(linesAt(2.5)).toEqual(warnings.map((line) => line.replace('expires', 'expired')));
});
