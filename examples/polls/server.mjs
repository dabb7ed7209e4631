/** Polls with forms, a login by mail and CSRF tokens. Two people who vote at once count as one. FIXED=yes removes that bug. */
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import nodemailer from 'nodemailer';
import pg from 'pg';

const DAY_MS = 86_400_000;
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', console.error);
const mailer = nodemailer.createTransport({ host: 'localhost', port: 1025 });
const query = async (sql, ...values) => (await pool.query(sql, values)).rows;
const escapeHtml = (value) => value.replace(/[&<>"]/g, (character) => `&#${character.charCodeAt(0)};`);
const form = (action, csrf, fields) =>
  `<form method="post" action="${action}"><input type="hidden" name="csrf" value="${csrf}">${fields}</form>`;

async function sendLink(email, host) {
  const [user] = await query('INSERT INTO users (email) VALUES ($1) ON CONFLICT (email) DO UPDATE SET email = $1 RETURNING id', email);
  const token = randomUUID();
  await query('INSERT INTO sessions VALUES ($1, $2, $3, $4)', token, randomUUID(), user.id, new Date(Date.now() + DAY_MS));
  await mailer.sendMail({ from: 'polls@polls.example', to: email, subject: 'Your login', text: `Open http://${host}/enter/${token}` });
  return { page: 'We have sent you a link.' };
}

async function listPolls({ csrf }) {
  const polls = await query('SELECT * FROM polls ORDER BY question');
  const rows = polls.map(({ id, question, votes }) =>
    form(`/polls/${id}/votes`, csrf, `${escapeHtml(question)} (${votes}) <button>Vote</button>`),
  );
  const ask = form('/polls', csrf, '<input name="question"> <input name="closes" type="date" required> <button>Ask</button>');
  return { page: [...rows, ask, form('/logout', csrf, '<button>Log out</button>')].join('\n') };
}

async function createPoll({ question, closes }) {
  if (!(Date.parse(closes) > Date.now())) return { page: 'Choose a date in the future.' };
  await query('INSERT INTO polls (id, question, closes) VALUES ($1, $2, $3)', randomUUID(), question, closes);
  return { location: '/' };
}

async function vote(id, session) {
  const [poll] = await query('SELECT votes FROM polls WHERE id = $1', id);
  if (poll === undefined) return { status: 404 };
  const added = await query('INSERT INTO votes VALUES ($1, $2) ON CONFLICT DO NOTHING RETURNING 1', id, session.user_id);
  if (added.length === 0) return { page: 'You have voted already.' };
  if (process.env.FIXED === 'yes') await query('UPDATE polls SET votes = votes + 1 WHERE id = $1', id);
  else await query('UPDATE polls SET votes = $2 WHERE id = $1', id, poll.votes + 1);
  return { location: '/' };
}

async function route({ method, url, headers }, fields) {
  const [, first, id] = url.split('/');
  if (first === 'login' && method === 'POST') return sendLink(fields.email, headers.host);
  if (first === 'login') return { page: form('/login', '', '<input name="email" type="email" required> <button>Log in</button>') };
  if (first === 'enter') return { location: '/', cookie: `session=${id}; Path=/; HttpOnly` };
  const token = /session=([\w-]+)/.exec(headers.cookie ?? '')?.[1] ?? '';
  const [session] = await query('SELECT * FROM sessions WHERE token::text = $1 AND expires > $2', token, new Date());
  if (session === undefined) return { location: '/login' };
  if (method === 'GET') return listPolls(session);
  if (fields.csrf !== session.csrf) return { status: 403 };
  if (first === 'polls') return id === undefined ? createPoll(fields) : vote(id, session);
  await query('DELETE FROM sessions WHERE token = $1', token);
  return { location: '/login', cookie: 'session=; Path=/; Max-Age=0' };
}

createServer(async (request, response) => {
  const answer = await text(request)
    .then((body) => route(request, Object.fromEntries(new URLSearchParams(body))))
    .catch((error) => console.error(error) ?? { status: 500 });
  const { location, status = location ? 303 : 200, cookie, page } = answer;
  response
    .writeHead(status, { 'content-type': 'text/html', ...(location && { location }), ...(cookie && { 'set-cookie': cookie }) })
    .end(page);
}).listen(process.env.PORT ?? 3000);
