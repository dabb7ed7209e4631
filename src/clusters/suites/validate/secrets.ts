/** Keeps the passwords of node addresses out of reports, also where a client's error repeats them. */
import { escape as escaped, unescape as unescaped } from 'node:querystring';
import { inspect } from 'node:util';
import { hiddenAddress, hideSecrets, merged, secretSpans } from '../../../base/core/index.ts';

export { hiddenAddress, hideSecrets };

/** Hides the secrets in a string, or in a list of them, that may be an address. */
export function hiddenAddresses(value: unknown, depth = 3): unknown {
  if (typeof value === 'string') return hiddenAddress(value);
  return depth > 0 && (Array.isArray(value) || value instanceof Set) ? [...value].map((each) => hiddenAddresses(each, depth - 1)) : value;
}

/** The ways in which a client may print a secret. */
function spellings(secret: string): string[] {
  const unquoted = /^['"{].*['"}]$/s.test(secret) ? secret.slice(1, -1).replace(/\\(.)/g, '$1') : secret;
  return [secret, unescaped(secret), unquoted].flatMap((text) => [
    text,
    escaped(text),
    JSON.stringify(text).slice(1, -1),
    inspect(text).slice(1, -1),
  ]);
}

/** Returns a function that hides the secrets of these addresses in a text, also where they stand alone. */
export function secretHider(addresses: readonly string[]): (text: string) => string {
  const found = addresses.flatMap((address) =>
    [...secretSpans(address), ...merged(secretSpans(address))].map((span) => address.slice(...span)),
  );
  const secrets = [...new Set(found.flatMap((secret) => [secret, secret.slice(secret.indexOf(':') + 1)]).flatMap(spellings))];
  return (text) => hideSecrets(text, { known: secrets });
}

/** The names of nodes in reports. Addresses that look alike without their secrets are numbered. */
export function reportNames(addresses: readonly string[]): string[] {
  const names = addresses.map(hiddenAddress);
  return names.map((name, i) => (names.indexOf(name) === names.lastIndexOf(name) ? name : `${name} #${i + 1}`));
}
