/** The entries of `hosts` that name further mail servers. */
import { isMailOrigin, refuseDefinition } from './deployment.ts';
import { type HostStub, parseAddress } from './hosts.ts';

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
