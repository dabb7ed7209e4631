/** The pages of the built-in OpenID provider. */
import { PROVIDER_USERS } from '../../../recording/index.ts';
import { escapeHtml } from '../../../redaction/index.ts';

export type Fields = { readonly [name: string]: string };

const STYLE = `body{font:16px/1.5 system-ui;max-width:24rem;margin:15vh auto;padding:0 1rem;color-scheme:light}form{display:flex;gap:.5rem}
a,input,button{font:inherit;padding:.6rem .9rem;border:1px solid #aaa;border-radius:6px}a{display:block;margin-bottom:.5rem}input{flex:1;min-width:0}`;

const pageOf = (content: string): Response =>
  new Response(`<!doctype html><html lang="en"><title>Log in (Lightcone)</title><style>${STYLE}</style>${content}</html>`, {
    headers: { 'content-type': 'text/html; charset=utf-8', 'referrer-policy': 'origin' },
  });

const hiddenInputsOf = (fields: Fields): string =>
  Object.entries(fields)
    .map(([name, value]) => `<input type="hidden" name="${escapeHtml(name)}" value="${escapeHtml(value)}">`)
    .join('');

/** Each choice repeats the authorization request with `user`. */
export const chooseUserPage = (fields: Fields): Response =>
  pageOf(`<h1>Log in</h1><p>Lightcone stands in for your login provider. Choose a made-up user.</p>
${PROVIDER_USERS.map((user) => `<a href="?${escapeHtml(String(new URLSearchParams({ ...fields, user })))}">${user}</a>`).join('')}
<form>${hiddenInputsOf(fields)}<input name="user" required aria-label="Another address" placeholder="Another address"><button>Log in</button></form>`);

/** For `response_mode=form_post`. */
export const formPostPage = (target: URL, fields: Fields): Response =>
  pageOf(
    `<form method="post" action="${escapeHtml(target.href)}">${hiddenInputsOf(fields)}</form><script>document.forms[0].submit()</script>`,
  );
