/** When the certificates that a member has loaded expire. After that, no client and no peer can connect to it. */
import { X509Certificate } from 'node:crypto';
import type { MemberTls } from '../member/index.ts';

const DAY_MS = 86_400_000;
const WARN_BEFORE_MS = 30 * DAY_MS;

export interface Expiry {
  readonly certificate: 'member' | 'authority';
  readonly atMs: number;
}

const certificatesIn = (pem: string | Uint8Array): X509Certificate[] =>
  (
    Buffer.from(pem)
      .toString()
      .match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? []
  ).map((one) => new X509Certificate(one));

const endsOf = (certificates: X509Certificate[]): number[] => certificates.map(({ validTo }) => Date.parse(validTo));

export class CertificateExpiry {
  readonly expiries: Expiry[] = [];
  readonly #log: (line: string) => void;
  /** The whole days that were left at the last warning. */
  readonly #warnedAtDays = new Map<Expiry, number>();

  constructor(tls: MemberTls | undefined, log: (line: string) => void) {
    this.#log = log;
    if (tls === undefined) return;
    const chain = certificatesIn(tls.cert);
    // During a rotation the file has several authorities. Only those that issued this member's chain count.
    const issuers = certificatesIn(tls.ca).filter((authority) => chain.some((certificate) => certificate.checkIssued(authority)));
    if (chain.length > 0) this.expiries.push({ certificate: 'member', atMs: Math.min(...endsOf(chain)) });
    if (issuers.length > 0) this.expiries.push({ certificate: 'authority', atMs: Math.max(...endsOf(issuers)) });
  }

  /** Warns once a day, from 30 days before an expiry. */
  warnIfDue(nowMs = Date.now()): void {
    for (const expiry of this.expiries) {
      const leftMs = expiry.atMs - nowMs;
      const days = Math.floor(leftMs / DAY_MS);
      if (leftMs > WARN_BEFORE_MS || this.#warnedAtDays.get(expiry) === days) continue;
      this.#warnedAtDays.set(expiry, days);
      const what = expiry.certificate === 'member' ? 'a certificate' : 'an authority whose certificate';
      const when = `${leftMs > 0 ? 'expires' : 'expired'} on ${new Date(expiry.atMs).toISOString()}`;
      this.#log(`has ${what}${expiry.certificate === 'member' ? ' that' : ''} ${when}: renew it, and restart the members one at a time`);
    }
  }
}
