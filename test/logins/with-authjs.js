/** Logs in with Auth.js and its preset for Keycloak. The page signs in as `signIn` of next-auth does: it gets the provider's address as JSON. */
import { Auth } from '@auth/core';
import Keycloak from '@auth/core/providers/keycloak';
import { addUser, reserve, serve } from './seats.js';

const config = {
  providers: [Keycloak({ issuer: process.env.OIDC_ISSUER, clientId: 'seats', clientSecret: 'made-up' })],
  events: { signIn: ({ user }) => addUser(user.email) },
  secret: 'made-up',
  trustHost: true,
  basePath: '/auth',
};
const PAGE = `<script>async function signIn() {
  const body = new URLSearchParams(await (await fetch('/auth/csrf')).json());
  location = (await (await fetch('/auth/signin/keycloak', { method: 'POST', body, headers: { 'x-auth-return-redirect': '1' } })).json()).url;
}</script><button onclick="signIn()">Sign in</button><form method="post" action="/reserve"><button>Reserve</button></form>`;

serve(async (request, url) => {
  if (url.pathname.startsWith('/auth')) return Auth(request, config);
  if (url.pathname !== '/reserve') return new Response(PAGE, { headers: { 'content-type': 'text/html' } });
  const session = await Auth(new Request(new URL('/auth/session', url), { headers: request.headers }), config);
  return reserve((await session.json())?.user.email);
});
