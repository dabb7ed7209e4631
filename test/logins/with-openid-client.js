/** Logs in with state, nonce and PKCE, verifies signatures, and refreshes its token for each reservation. It takes bearer tokens too. */
import { randomUUID } from 'node:crypto';
import * as client from 'openid-client';
import { addUser, pool, reserve, serve } from './seats.js';

const execute = [client.allowInsecureRequests, client.enableNonRepudiationChecks];
const config = await client.discovery(new URL(process.env.OIDC_ISSUER), 'seats', 'made-up', undefined, { execute });

async function redirect(location, session) {
  const id = randomUUID();
  await pool.query('INSERT INTO sessions VALUES ($1, $2)', [id, session]);
  return new Response(null, { status: 302, headers: { location, 'set-cookie': `sid=${id}` } });
}

serve(async ({ headers }, url) => {
  if (url.pathname === '/') return new Response('home');
  if (url.pathname === '/login') {
    const [state, nonce, verifier] = [client.randomState(), client.randomNonce(), client.randomPKCECodeVerifier()];
    const pkce = { code_challenge: await client.calculatePKCECodeChallenge(verifier), code_challenge_method: 'S256' };
    const fields = { redirect_uri: 'https://seats.example/callback', scope: 'openid email', state, nonce, ...pkce };
    return redirect(client.buildAuthorizationUrl(config, fields), {
      expectedState: state,
      expectedNonce: nonce,
      pkceCodeVerifier: verifier,
    });
  }
  if (headers.has('authorization')) {
    const { email } = await client.tokenIntrospection(config, headers.get('authorization').slice(7));
    await addUser(email);
    return reserve(email);
  }
  const [{ data }] = (await pool.query('SELECT data FROM sessions WHERE id = $1', [headers.get('cookie').slice(4)])).rows;
  if (url.pathname === '/callback') {
    const tokens = await client.authorizationCodeGrant(config, url, data);
    await addUser(tokens.claims().email);
    return redirect('/', { refresh: tokens.refresh_token });
  }
  const tokens = await client.refreshTokenGrant(config, data.refresh);
  return reserve((await client.fetchUserInfo(config, tokens.access_token, tokens.claims().sub)).email);
});
