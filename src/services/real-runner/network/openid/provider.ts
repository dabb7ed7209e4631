/**
 * The built-in OpenID provider (OpenID Connect Core 3.1 and Discovery 4, RFC 7636). It answers for any issuer, client and secret.
 * A service may have fixed endpoints in place of discovery, so a request is recognized by its content where that is possible.
 * Codes and refresh tokens carry their own grant, so they stay valid in a restored state.
 */
import { hash, randomUUID } from 'node:crypto';
import { parseJson, percentDecode } from '../../../../base/core/index.ts';
import { CODE_PREFIX } from '../../../recording/index.ts';
import type { HttpRequest } from '../http-messages.ts';
import { chooseUserPage, type Fields, formPostPage } from './pages.ts';
import { deriveSigningKey, KEY_HEADER, type SigningKey } from './signing-key.ts';

/** The host of the pages. It never resolves (RFC 6761), so an address that the recorder fails to rewrite leads nowhere. */
export const PAGE_HOST = 'login.lightcone.invalid';
const REFRESH_PREFIX = 'lightcone-refresh-1';
/** By default, Google, Keycloak and Auth0 let a client use a refresh token again. */
const ISSUER_WITHOUT_ROTATION = /^https:\/\/accounts\.google\.com|\/realms\/|\.auth0\.com\/?$/;
const LIFETIME_S = 3600;
const DISCOVERY_PATH = /\/+\.well-known\/openid-configuration\/?$/;
const TOKEN_PATH = /(\/protocol\/openid-connect|\/oauth2?|\/connect|\/v1)?\/token\/?$/;
const KEYS_PATH = /\/(jwks(\.json)?|(openid-connect|oauth2|discovery)\/(.*\/)?(certs|keys))\/?$/;
const ENDPOINT_PATH = /\/(token|auth(orize)?|userinfo|introspect|logout|certs|keys|jwks[.\w]*)\/?$/;
/** The first colon ends the client's id (RFC 7617), unless that id is a URI which the client has not encoded. */
const BASIC_AUTH_CLIENT_ID = /^(?:urn|https?|api):.*(?=:)|^[^:]*/;

const pack = (prefix: string, grant: object): string =>
  prefix + Buffer.from(JSON.stringify({ id: randomUUID(), ...grant })).toString('base64url');
const decode = (text = ''): Fields => Object(parseJson(Buffer.from(text, 'base64url').toString()));
const unpack = (prefix: string, text = ''): Fields | null => (text.startsWith(prefix) ? decode(text.slice(prefix.length)) : null);
const refuse = (error: string, description: string): Response => Response.json({ error, error_description: description }, { status: 400 });

function fieldsOf(url: URL, { body }: HttpRequest): Fields {
  const text = String(body);
  return Object.fromEntries([...url.searchParams, ...new URLSearchParams(text.startsWith('{') ? Object(parseJson(text)) : text)]);
}

function claimsOf(user: string): object {
  const email = user.includes('@') ? user : `${user}@example.com`;
  const login = email.slice(0, email.indexOf('@'));
  const first = login.charAt(0).toUpperCase() + login.slice(1);
  // Services that expect Keycloak store the subject as a UUID.
  const sub = hash('md5', email).replace(/(.{8})(.{4}).(.{3}).(.{3})/, '$1-$2-4$3-a$4-');
  const names = { name: `${first} Example`, given_name: first, family_name: 'Example', preferred_username: login, nickname: login };
  return { sub, email, email_verified: true, ...names };
}

function clientOf(fields: Fields, authorization: string): string {
  const basic = Buffer.from(/^basic (.*)/i.exec(authorization)?.[1] ?? '', 'base64').toString();
  return (
    fields.client_id ?? decode(fields.client_assertion?.split('.')[1]).sub ?? percentDecode(BASIC_AUTH_CLIENT_ID.exec(basic)?.[0] ?? '')
  );
}

const metadataOf = (issuer: string, base: string): object => ({
  issuer,
  authorization_endpoint: `https://${PAGE_HOST}/authorize`,
  end_session_endpoint: `https://${PAGE_HOST}/end`,
  token_endpoint: `${base}/protocol/openid-connect/token`,
  userinfo_endpoint: `${base}/protocol/openid-connect/userinfo`,
  introspection_endpoint: `${base}/protocol/openid-connect/token/introspect`,
  revocation_endpoint: `${base}/protocol/openid-connect/revoke`,
  jwks_uri: `${base}/protocol/openid-connect/certs`,
  scopes_supported: ['openid', 'profile', 'email', 'offline_access'],
  response_types_supported: ['code'],
  response_modes_supported: ['query', 'form_post'],
  grant_types_supported: ['authorization_code', 'refresh_token', 'password', 'client_credentials'],
  subject_types_supported: ['public'],
  id_token_signing_alg_values_supported: [KEY_HEADER.alg],
  token_endpoint_auth_methods_supported: ['client_secret_basic', 'client_secret_post', 'private_key_jwt', 'none'],
  code_challenge_methods_supported: ['S256', 'plain'],
});

export class OpenIdProvider {
  /**
   * The codes and refresh tokens that were used or revoked in this experiment. A repeated callback would otherwise show races that a real
   * provider prevents, and two simultaneous refreshes would hide a race that a provider with rotation shows.
   */
  readonly spentGrants = new Set<string>();
  /** Where a browser is sent for an address of the service. */
  returnAddressOf = (url: URL): URL => url;
  readonly #configured: readonly string[];
  readonly #discovered = new Set<string>();
  #derivedKey: SigningKey | undefined;

  /** `configured` are the issuers as the project's settings spell them. */
  constructor(configured: readonly string[] = []) {
    this.#configured = configured;
  }

  get #key(): SigningKey {
    this.#derivedKey ??= deriveSigningKey();
    return this.#derivedKey;
  }

  /** Clients compare issuers exactly, and a request does not show a final slash. */
  #issuerAt(base: string): string {
    return this.#configured.includes(`${base}/`) || base.endsWith('.auth0.com') ? `${base}/` : base;
  }

  /** A fixed endpoint need not lie below its issuer, and Keycloak may have a second host for the calls of a service. */
  #issuerOfTokensAt(address: string): string {
    const base = address.replace(TOKEN_PATH, '');
    const { origin, pathname } = new URL(base);
    if (this.#discovered.has(base) || this.#configured.includes(this.#issuerAt(base))) return this.#issuerAt(base);
    if (origin.endsWith('.googleapis.com')) return 'https://accounts.google.com';
    const isRelated = (each: string): boolean =>
      pathname.includes('/realms/') ? each.endsWith(pathname) : new URL(each).origin === origin;
    const issuers = this.#configured.map((each) => each.replace(DISCOVERY_PATH, ''));
    return issuers.find((each) => !ENDPOINT_PATH.test(each) && isRelated(each)) ?? this.#issuerAt(base);
  }

  /** Null if the request is not meant for an OpenID provider. */
  async answer(url: URL, request: HttpRequest): Promise<Response | null> {
    const [address, fields, { authorization = '' }] = [url.origin + url.pathname, fieldsOf(url, request), request.headers];
    const base = address.replace(DISCOVERY_PATH, '');
    if (base !== address) {
      this.#discovered.add(base);
      return Response.json(metadataOf(this.#issuerAt(base), base));
    }
    if (request.method === 'GET' && KEYS_PATH.test(address)) return Response.json({ keys: [this.#key.publicKey] });
    if (fields.grant_type !== undefined) return this.#exchange(address, fields, clientOf(fields, authorization));
    if (fields.response_type !== undefined && fields.client_id !== undefined) return this.#authorize(fields);
    const afterLogout = fields.post_logout_redirect_uri ?? (address.endsWith('/v2/logout') ? fields.returnTo : undefined);
    if (afterLogout !== undefined) return this.#sendBack(afterLogout, fields, {});
    const revoked = fields.token ?? fields.refresh_token;
    if (/(revoke|revocation|logout)\/?$/.test(address) && revoked?.startsWith(REFRESH_PREFIX)) {
      this.spentGrants.add(revoked);
      return new Response('');
    }
    if (url.host === PAGE_HOST || /openid-connect\/(revoke|logout)$/.test(address)) return new Response('You are logged out.');
    const [header, payload] = (fields.token ?? fields.access_token ?? authorization.replace(/^bearer /i, '')).split('.', 2).map(decode);
    if (header?.kid !== KEY_HEADER.kid) return this.#answerWithoutAccessToken(address, fields.token);
    if (/introspect/i.test(address)) return Response.json({ active: true, ...payload });
    return /user_?info/i.test(address) ? Response.json(claimsOf(String(payload?.email))) : null;
  }

  #answerWithoutAccessToken(address: string, token = ''): Response | null {
    if (address.endsWith('openid-connect/userinfo'))
      return Response.json({ error: 'invalid_token' }, { status: 401, headers: { 'www-authenticate': 'Bearer error="invalid_token"' } });
    if (!address.endsWith('openid-connect/token/introspect')) return null;
    return Response.json({ active: unpack(REFRESH_PREFIX, token) !== null && !this.spentGrants.has(token) });
  }

  #sendBack(address: string, { state, response_mode: mode }: Fields, result: Fields): Response {
    if (!/^https?:/.test(address) || !URL.canParse(address)) return refuse('invalid_request', 'the redirect URI is no http or https URL');
    const [target, fields] = [this.returnAddressOf(new URL(address)), { ...result, ...(state !== undefined && { state }) }];
    if (mode === 'form_post') return formPostPage(target, fields);
    for (const [name, value] of Object.entries(fields)) target.searchParams.set(name, value);
    return Response.redirect(target.href, 302);
  }

  #authorize(fields: Fields): Response {
    const { user, nonce, scope, audience = fields.resource, code_challenge, code_challenge_method, redirect_uri: address = '' } = fields;
    if (fields.response_type !== 'code')
      return refuse('unsupported_response_type', "Lightcone's provider supports only response_type=code");
    if (!user) return fields.prompt === 'none' ? this.#sendBack(address, fields, { error: 'login_required' }) : chooseUserPage(fields);
    return this.#sendBack(address, fields, {
      code: pack(CODE_PREFIX, { user, nonce, scope, audience, code_challenge, code_challenge_method }),
    });
  }

  async #exchange(address: string, fields: Fields, client: string): Promise<Response | null> {
    const { code = '', code_verifier: verifier = '', grant_type: type, username = `service-account-${client}` } = fields;
    const issuer = this.#issuerOfTokensAt(address);
    const grant = unpack(CODE_PREFIX, code) ?? unpack(REFRESH_PREFIX, fields.refresh_token);
    if (grant === null) {
      // The APIs of payment providers and others have such grants too.
      const isOpenId = `${address} ${fields.scope}`.includes('openid') || this.#configured.includes(issuer);
      const isDirect = type === 'password' || type === 'client_credentials';
      if (!isOpenId) return null;
      return isDirect ? this.#issueTokens(issuer, client, { ...fields, user: username }) : refuse('invalid_grant', 'the grant is unknown');
    }
    const presented = code || (fields.refresh_token ?? '');
    if (this.spentGrants.has(presented)) return refuse('invalid_grant', 'the code or token has been used or revoked');
    const challenge = grant.code_challenge_method === 'S256' ? hash('sha256', verifier, 'base64url') : verifier;
    if ((grant.code_challenge ?? challenge) !== challenge) return refuse('invalid_grant', 'code_verifier does not match code_challenge');
    if (code !== '' || !ISSUER_WITHOUT_ROTATION.test(issuer)) this.spentGrants.add(presented);
    return this.#issueTokens(issuer, client, grant);
  }

  async #issueTokens(iss: string, client: string, { user = '', nonce, scope = 'openid', audience, since }: Fields): Promise<Response> {
    const { SignJWT } = await import('jose');
    const iat = Math.floor(Date.now() / 1000);
    const sign = (claims: object): Promise<string> =>
      new SignJWT({
        jti: randomUUID(),
        iss,
        azp: client,
        iat,
        auth_time: Number(since ?? iat),
        exp: iat + LIFETIME_S,
        ...claimsOf(user),
        ...claims,
      })
        .setProtectedHeader({ ...KEY_HEADER, typ: 'JWT' })
        .sign(this.#key.privateKey);
    return Response.json({
      token_type: 'Bearer',
      access_token: await sign({ typ: 'Bearer', aud: audience ?? (iss.includes('/realms/') ? [client, 'account'] : client), scope }),
      id_token: await sign({ typ: 'ID', aud: client, nonce }),
      refresh_token: pack(REFRESH_PREFIX, { user, scope, audience, since: since ?? iat }),
      expires_in: LIFETIME_S,
      scope,
    });
  }
}
