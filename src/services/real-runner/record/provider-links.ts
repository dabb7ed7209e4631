/** A browser runs outside the fence. So each address of an OpenID provider's pages in an answer is replaced by an address of the recorder. */
import { providerPathOf } from '../../recording/index.ts';
import { PAGE_HOST } from '../network/openid/provider.ts';

const ADDRESS = /https?:\\?\/\\?\/([\w.:-]+)[^\s"'<>]*/g;
const DELIMITERS = [...' \n"\'<>}]'];
const LONGEST_ADDRESS = 16_000;

const isProviderPage = (address: string, host: string): boolean =>
  host === PAGE_HOST ||
  /post_logout_redirect_uri=|\/v2\/logout\?.*returnTo=/.test(address) ||
  [/response_type=/, /client_id=/, /scope=[^&]*openid|openid-connect/].every((part) => part.test(address));

/** For one answer. */
export class ProviderLinks {
  readonly #host: string;
  readonly #isService: (host: string) => boolean;
  #pending = '';

  /** `host` is that of the recorder. A service may itself be a provider, and its addresses stay. */
  constructor(host: string, isService: (host: string) => boolean) {
    this.#host = host;
    this.#isService = (other) => other === host || isService(other);
  }

  rewrite(text: string): string {
    return text.replace(ADDRESS, (address, host: string) =>
      isProviderPage(address, host) && !this.#isService(host) ? `http://${this.#host}${providerPathOf(address)}` : address,
    );
  }

  /** Holds back what may be the start of an address. Null ends the body. */
  rewriteChunk(chunk: Buffer | null): Buffer {
    const text = this.#pending + (chunk?.toString('latin1') ?? '');
    const end =
      chunk === null ? text.length : Math.max(text.length - LONGEST_ADDRESS, ...DELIMITERS.map((each) => text.lastIndexOf(each) + 1));
    this.#pending = text.slice(end);
    return Buffer.from(this.rewrite(text.slice(0, end)), 'latin1');
  }
}
