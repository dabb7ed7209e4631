import { expect, it } from 'vitest';
import { Roles } from './roles.ts';
import { answerOf, entryOf, requestOf } from './testing.ts';

it.each([
  ['/index.php', 'name=Admin&password=x&autologin=1&enter=Sign+in', 'sessions', true],
  ['/api/tokens', { user: { email: 'a@b.example', password: 'x' } }, 'api_tokens', true],
  ['/index.php', 'name=ida&password=x', 'people', false],
  ['/index.php', 'name=ida&password=x&password2=x', 'sessions', false],
  ['/change-email', 'email=a@b.example&password=x', 'audit_log', false],
  ['/pay', 'account=ida&amount=40&password=x', 'history', false],
  ['/unlock', 'password=x', 'sessions', false],
])('POST %s with %j and a new row in %s is a login: %s', (path, body, place, isLogin) => {
  const entry = entryOf(requestOf(`POST ${path}`, body), answerOf({}), { effects: [{ kind: 'insert', place }] });
  expect(new Roles().add(entry).isLogin).toBe(isLogin);
});
