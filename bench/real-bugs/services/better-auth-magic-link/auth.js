import { betterAuth } from 'better-auth';
import { magicLink } from 'better-auth/plugins';
import { call } from '../support/http.js';
import { createPool } from '../support/postgres.js';

export const pool = createPool();

export const auth = betterAuth({
  baseURL: 'http://shop.example',
  secret: 'only-for-this-benchmark-0123456789-abcdefgh',
  database: pool,
  telemetry: { enabled: false },
  plugins: [magicLink({ sendMagicLink: ({ email, token }) => call(process.env.MAIL_URL, { email, token }) })],
});
