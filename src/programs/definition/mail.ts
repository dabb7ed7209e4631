/** The mail that services send, as a test sees it, and the entries of `hosts` that name further mail servers. */
import { parseAddress } from '../runtime/network/routes.ts';
import type { HostStub } from '../runtime/network/stubbed-host.ts';
import { isMailOrigin, refuseDefinition } from './deployment.ts';

/** A mail that a service has sent by SMTP. */
export interface Mail {
  /** The address of the sender, without a name. */
  readonly from: string;
  /** The addresses of all recipients, with those of Cc and Bcc. */
  readonly to: readonly string[];
  readonly subject: string;
  /** Of a mail that has only HTML, that without its tags. */
  readonly text: string;
  /** Empty if it has none. */
  readonly html: string;
  /** The http and https URLs that it links to or mentions, each once. */
  readonly links: readonly string[];
}

/** All mail of the run so far, the oldest first. */
export interface Mailbox extends ReadonlyArray<Mail> {
  /**
   * Waits for the oldest mail to `address` that `next` has not returned for it yet. Rejects after `timeoutMs` of simulated time: by
   * default 5 seconds in an operation, and 90 in `prepare` and `check`.
   */
  next(address: string, options?: { readonly timeoutMs?: number }): Promise<Mail>;
}

export interface MailHost {
  /** As the definition has it. */
  readonly key: string;
  /** As `host:port`. */
  readonly address: string;
  readonly stub: HostStub | null;
}

/** Takes the entries of `hosts` that are mail servers. Throws LC_USAGE. */
export function checkedMailHosts(hosts: object, source: string): readonly MailHost[] {
  return Object.entries(hosts).flatMap(([key, stub]: [string, unknown]) => {
    if (!isMailOrigin(key)) return [];
    const address = key.replace(/^smtps?:\/\/|\/$/g, '');
    if (parseAddress(address) === null)
      refuseDefinition(source, 'a mail server in `hosts` must have a host and a port, and no login, such as smtp://localhost:1026');
    if (stub !== true && typeof stub !== 'function') refuseDefinition(source, `the host ${key} must be true, or a function`);
    return { key, address, stub: stub === true ? null : (stub as HostStub) };
  });
}
