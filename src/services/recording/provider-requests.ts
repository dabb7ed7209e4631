/** A client reaches an OpenID provider through a path of the service. So its requests to the provider are recorded and replayed like any other. */
import type { RequestMessage } from './entry.ts';

/** The provider's address follows, as in `https/id.example/authorize`. */
export const PROVIDER_PATH = '/__lightcone/provider/';
/** Of the authorization codes of the built-in provider. */
export const CODE_PREFIX = 'lightcone-code-1';
export const PROVIDER_USERS = ['alice@example.com', 'bob@example.com'] as const;

export const isToProvider = ({ path }: Pick<RequestMessage, 'path'>): boolean => path.startsWith(PROVIDER_PATH);

/** Whether the request brings an authorization code to the service. */
export const isCallback = (request: RequestMessage): boolean =>
  !isToProvider(request) && (request.path.includes(CODE_PREFIX) || request.body.includes(CODE_PREFIX));

/** The slashes of `address` may be escaped, as in JSON. */
export const providerPathOf = (address: string): string => PROVIDER_PATH + address.replace(/:\\?\/\\?\//, '/');

/** The inverse of `providerPathOf`. Null if the path holds no address. */
export function providerUrlOf(path: string): URL | null {
  const address = path.slice(PROVIDER_PATH.length).replace('/', '://');
  return /^https?:/.test(address) && URL.canParse(address) ? new URL(address) : null;
}
