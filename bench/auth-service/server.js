/** Accounts with better-auth, Hono and PostgreSQL. It prints its port when it listens. */
import { serve } from '@hono/node-server';
import { betterAuth } from 'better-auth';
import { Hono } from 'hono';
import { options } from './options.js';

const { handler } = betterAuth(options);
const app = new Hono().get('/health', (context) => context.text('ok')).all('/api/auth/*', ({ req }) => handler(req.raw));
serve({ fetch: app.fetch, hostname: process.env.HOST, port: Number(process.env.PORT) }, ({ port }) => console.log(port));
