import { expect, it } from 'vitest';
import { ProviderLinks } from './provider-links.ts';

const QUERY = '?response_type=code&client_id=shop&scope=email+openid';
const HERE = 'http://localhost:3000/__lightcone/provider';

it.each([
  [`<a href="http://localhost:8180/auth${QUERY}">é`, `<a href="${HERE}/http/localhost:8180/auth${QUERY}">é`],
  ['{"url":"https:\\/\\/login.lightcone.invalid\\/end"}', `{"url":"${HERE}/https/login.lightcone.invalid\\/end"}`],
  [`http://localhost:3000/auth${QUERY}`, null],
  [`http://accounts:8080/auth${QUERY}`, null],
  ['https://docs.example/openid?client_id=1', null],
])('the body %s becomes %s, wherever its chunks end', (text, expected) => {
  const links = new ProviderLinks('localhost:3000', (host) => host === 'accounts:8080');
  const chunks = [...Array.from(Buffer.from(text), (byte) => Buffer.of(byte)), null];
  expect(String(Buffer.concat(chunks.map((chunk) => links.rewriteChunk(chunk))))).toBe(expected ?? text);
});
