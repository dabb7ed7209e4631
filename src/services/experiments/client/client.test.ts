import { afterEach, describe, expect, it, vi } from 'vitest';
import { Logins } from '../state/logins.ts';
import { snapshotState } from '../state/state-snapshot.ts';
import { copyState } from '../state/test-state.ts';
import { createClient } from './client.ts';

afterEach(() => {
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

/** Replaces `fetch`. The query of a URL has the `status` and the headers of its response. Returns the requests. */
function recordRequests(): readonly Request[] {
  const requests: Request[] = [];
  vi.stubGlobal('fetch', async (url: URL, init: RequestInit) => {
    requests.push(new Request(url, init));
    return new Response(null, { status: Number(url.searchParams.get('status') ?? 200), headers: [...url.searchParams] });
  });
  return requests;
}
const setting = (origin: string, cookie: string): string => `${origin}/?${new URLSearchParams({ 'set-cookie': cookie })}`;

describe('a client', () => {
  it('sends a plain body as JSON, and other bodies as they are', async () => {
    const [requests, client] = [recordRequests(), createClient({ headers: { authorization: 'a' } })];
    for (const body of [{ n: 1 }, 'text', new URLSearchParams({ n: '1' }), Buffer.from('bytes'), undefined])
      await client.post('http://n1', body);
    const sent = await Promise.all(requests.map(async (each) => `${each.headers.get('content-type')?.split(';')[0]} ${await each.text()}`));
    expect(sent).toEqual([
      'application/json {"n":1}',
      'text/plain text',
      'application/x-www-form-urlencoded n=1',
      'undefined bytes',
      'undefined ',
    ]);
    expect(requests[0]?.headers.get('authorization')).toBe('a');
    await expect(client.get('/orders')).rejects.toThrow(/needs a whole URL/);
  });

  it('takes a redirect to the login page for a refusal, unless the request was about the account', async () => {
    recordRequests();
    const statusOf = async (path: string) => (await createClient().post(`http://n1${path}?status=302&location=/login`)).status;
    expect([await statusOf('/orders'), await statusOf('/logout')]).toEqual([401, 200]);
  });

  it('shares a cookie among the instances of a service, and one with a Domain among all services', async () => {
    const [requests, client] = [recordRequests(), createClient()];
    for (const cookie of ['own=1; Secure', 'shared=2; Domain=shop.example', 'deep=3; Path=/admin'])
      await client.get(setting('http://api-1', cookie));
    for (const url of ['http://api-2', 'http://api/admin/x', 'http://auth-1', 'http://shop.example']) await client.get(url);
    const cookies = requests.slice(3).map(({ headers }) => headers.get('cookie'));
    expect(cookies).toEqual(['own=1; shared=2', 'deep=3; own=1; shared=2', 'shared=2', null]);
  });

  it('forgets a cookie that has expired or was cleared', async () => {
    recordRequests();
    vi.useFakeTimers({ toFake: ['Date'] });
    const client = createClient();
    for (const cookie of ['a=x%3Dy; Max-Age=60', 'b=1', 'b=; Expires=Thu, 01 Jan 1970 00:00:00 GMT'])
      await client.get(setting('http://n1', cookie));
    expect([client.cookie('a'), client.cookie('b')]).toEqual(['x=y', undefined]);
    vi.setSystemTime(Date.now() + 60_000);
    expect(client.cookie('a')).toBeUndefined();
  });

  it('keeps the cookie of a redirect, returns from localhost to the service, and gives no login to another host', async () => {
    const [requests, client] = [recordRequests(), createClient({ headers: { authorization: 'a' } })];
    const location = 'http://localhost:3000/home?status=307&location=http://other.example/';
    const response = await client.post(`http://n1/?${new URLSearchParams({ status: '302', 'set-cookie': 's=1', location })}`, {});
    const hops = requests.map(({ method, url, headers }) => [
      method,
      new URL(url).host,
      headers.get('cookie'),
      headers.get('authorization'),
    ]);
    expect(hops).toEqual([
      ['POST', 'n1', null, 'a'],
      ['GET', 'n1', 's=1', 'a'],
      ['GET', 'other.example', null, null],
    ]);
    expect(response.redirected).toBe(true);
  });

  it('is restored and copied with the state that holds it', async () => {
    recordRequests();
    const alice = createClient({ headers: { token: 'first' } });
    await alice.get(setting('http://n1', 's=first'));
    const state = { users: new Map([['alice', alice]]), ids: [1] };
    const restore = snapshotState(state);
    const copy = (copyState(state) as typeof state).users.get('alice');
    await alice.get(setting('http://n1', 's=second'));
    alice.headers.token = 'second';
    state.ids.push(2);
    state.users.clear();
    expect([copy?.cookie('s'), copy?.headers]).toEqual(['first', { token: 'first' }]);
    expect(restore()).toBe(true);
    expect([state.users.get('alice')?.cookie('s'), alice.headers, state.ids]).toEqual(['first', { token: 'first' }, [1]]);
  });

  it('tells when its JSON Web Token expires', () => {
    const token = `eyJhbGc.${Buffer.from('{"exp":300}').toString('base64url')}.signature`;
    expect(new Logins({ alice: createClient({ headers: { authorization: `Bearer ${token}` } }) }, 0).expiresMs).toBe(300_000);
  });
});
