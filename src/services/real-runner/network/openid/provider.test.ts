import { hash } from 'node:crypto';
import { createLocalJWKSet, decodeJwt, jwtVerify } from 'jose';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { HostStub } from '../../../definition/index.ts';
import type { RealProgram } from '../../program.ts';
import { Outside } from '../outside.ts';

const ISSUER = 'https://id.example';
const LOGIN = { response_type: 'code', client_id: 'shop', redirect_uri: 'http://localhost/back', state: '"><b>', nonce: 'n1' };

function open(stub?: HostStub, origin = ISSUER) {
  const program = { hosts: new Map(stub && [[ISSUER, stub]]), issuers: [`${ISSUER}/slash/`] } as Partial<RealProgram> as RealProgram;
  const outside = new Outside({ program, mail: { add() {}, calls: [] }, runStub: (work) => work(), fail() {} });
  const send = (path: string, form?: Record<string, string>) =>
    outside.answer(origin, { method: form ? 'POST' : 'GET', path, headers: {}, body: Buffer.from(String(new URLSearchParams(form))) }, 1);
  return { outside, send, json: async (...given: Parameters<typeof send>) => JSON.parse(String((await send(...given))?.body)) };
}

it('a code needs its verifier, works once in each experiment, and gives a token that another session accepts', async () => {
  const { outside, send, json } = open();
  const pkce = { code_challenge: hash('sha256', 'right', 'base64url'), code_challenge_method: 'S256' };
  const { searchParams } = new URL(String((await send('/authorize', { ...LOGIN, ...pkce, user: 'bob' }))?.headers.location));
  const exchange = (verifier: string) =>
    json('/token', {
      grant_type: 'authorization_code',
      client_id: 'shop',
      code: String(searchParams.get('code')),
      code_verifier: verifier,
    });
  expect((await exchange('wrong')).error).toBe('invalid_grant');
  const { payload } = await jwtVerify((await exchange('right')).id_token, createLocalJWKSet(await open().json('/jwks')));
  expect(payload).toMatchObject({ iss: `${ISSUER}/slash/`, aud: 'shop', nonce: 'n1', email: 'bob@example.com' });
  expect((await exchange('right')).error).toBe('invalid_grant');
  outside.beginExperiment({}, 1);
  expect(await exchange('right')).toHaveProperty('id_token');
  expect([...outside.calls, ...outside.unknownOrigins]).toEqual([]);
});

it.each([
  [{ issuer: 'own' }, 200, 'own'],
  [{}, 503, undefined],
  [{}, 200, `${ISSUER}/slash/`],
  ['none', 404, `${ISSUER}/slash/`],
])('with a stub that answers %j and status %i, the issuer is %s', async (body, status, issuer) => {
  expect((await open(() => Response.json(body, { status })).json('/slash/.well-known/openid-configuration')).issuer).toBe(issuer);
});

it('a refresh keeps the time of the login, and an unknown refresh token is refused', async () => {
  const { json } = open();
  const first = await json('/oauth2/v1/token', { grant_type: 'password', username: 'bob' });
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 60_000);
  onTestFinished(() => clock.mockRestore());
  const refresh = (token: string) => json('/oauth2/v1/token', { grant_type: 'refresh_token', refresh_token: token });
  expect(decodeJwt((await refresh(first.refresh_token)).id_token)).toMatchObject({ typ: 'ID', auth_time: decodeJwt(first.id_token).iat });
  expect((await refresh('foreign')).error).toBe('invalid_grant');
});

it("Auth0's own logout leads back to the service", async () => {
  expect((await open().send('/v2/logout?returnTo=http://localhost/bye'))?.headers.location).toBe('http://localhost/bye');
});

it('the provider leaves the calls of other APIs alone', async () => {
  const { send } = open(undefined, 'https://pay.example');
  const calls = [send('/v1/oauth2/token', { grant_type: 'client_credentials' }), send('/v1/keys'), send('/userinfo')];
  expect(await Promise.all(calls)).toEqual([null, null, null]);
});

it.each([{}, { user: 'bob', response_mode: 'form_post' }])('the page for %j escapes the fields of the request', async (more) => {
  const page = String((await open().send('/authorize', { ...LOGIN, ...more }))?.body);
  expect(page).toContain('name="state"');
  expect(page).not.toContain('<b>');
});

it('a refresh token works once in each experiment, and not after its revocation', async () => {
  const { json, send, outside } = open();
  const refresh = (token: string) => json('/token', { grant_type: 'refresh_token', refresh_token: token });
  const first = (await json('/token', { grant_type: 'password', username: 'bob', scope: 'openid' })).refresh_token;
  const second = (await refresh(first)).refresh_token;
  expect((await refresh(first)).error).toBe('invalid_grant');
  await send('/protocol/openid-connect/revoke', { token: second });
  expect((await refresh(second)).error).toBe('invalid_grant');
  expect(await json('/protocol/openid-connect/token/introspect', { token: second })).toEqual({ active: false });
  outside.beginExperiment({}, 1);
  expect(await refresh(first)).toHaveProperty('access_token');
});

it.each([
  ['shop:se:cret', 'shop'],
  ['urn:shop:web:secret', 'urn:shop:web'],
])('the Basic credentials %s identify the client %s', async (login, client) => {
  const request = { method: 'POST', path: '/token', headers: { authorization: `Basic ${btoa(login)}` } };
  const answer = await open().outside.answer(ISSUER, { ...request, body: Buffer.from('grant_type=password&scope=openid') }, 1);
  expect(decodeJwt(JSON.parse(String(answer?.body)).id_token).aud).toBe(client);
});

it("Keycloak's refresh token works repeatedly, until a logout", async () => {
  const { json, send } = open();
  const endpoint = '/realms/shop/protocol/openid-connect';
  const { refresh_token } = await json(`${endpoint}/token`, { grant_type: 'password', username: 'bob' });
  const refresh = async () => (await json(`${endpoint}/token`, { grant_type: 'refresh_token', refresh_token })).error;
  expect([await refresh(), await refresh()]).toEqual([undefined, undefined]);
  await send(`${endpoint}/logout`, { refresh_token });
  expect(await refresh()).toBe('invalid_grant');
});

it('user info refuses a bad token with status 401', async () => {
  expect((await open().send('/protocol/openid-connect/userinfo', { access_token: 'bad' }))?.status).toBe(401);
});
