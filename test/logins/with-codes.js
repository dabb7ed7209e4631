/** An account needs a link from a mail API, a signed webhook about its payment, and a one-time code. */
import { createHmac, randomUUID } from 'node:crypto';
import { addUser, pool, reserve, serve } from './seats.js';

const sign = (key, text) => createHmac('sha256', key).update(text).digest('hex');
const post = async (url, body) => (await fetch(url, { method: 'POST', body: JSON.stringify(body) })).json();
const find = async (field, value) => (await pool.query('SELECT * FROM sessions WHERE data->>$1 = $2', [field, value])).rows[0];

async function mark({ id }, flag) {
  await pool.query('UPDATE sessions SET data = data || $2 WHERE id = $1', [id, { [flag]: true }]);
  return Response.json({});
}

serve(async (request, { pathname, searchParams }) => {
  const text = await request.text();
  const body = JSON.parse(text || '{}');
  if (pathname === '/register') {
    const [token, link, secret] = [randomUUID(), randomUUID(), randomUUID()];
    const payment = (await post('https://pay.example/v1/payments', { amount: 1500 })).id;
    await addUser(body.email);
    await pool.query('INSERT INTO sessions VALUES ($1, $2)', [token, { email: body.email, token, link, secret, payment }]);
    const html = `<a href="https://seats.example/confirm?token=${link}">Confirm</a>`;
    await post('https://mail.example/emails', { to: [body.email], subject: 'Welcome', html });
    return Response.json({ token, secret });
  }
  if (pathname === '/confirm') return mark(await find('link', searchParams.get('token')), 'isConfirmed');
  if (pathname === '/webhook' && request.headers.get('x-signature') === sign(process.env.WEBHOOK_SECRET, text))
    return mark(await find('payment', body.payment), 'isPaid');
  const { data } = await find('token', request.headers.get('authorization').slice(7));
  return reserve(data.isConfirmed && data.isPaid && body.otp === sign(data.secret, '').slice(0, 6) && data.email);
});
