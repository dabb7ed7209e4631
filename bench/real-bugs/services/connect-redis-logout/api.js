import { RedisStore } from 'connect-redis';
import express from 'express';
import session from 'express-session';
import { createClient } from 'redis';
import { logError } from '../support/log.js';

const client = await createClient({ url: process.env.REDIS_URL }).on('error', logError).connect();
const store = new RedisStore({ client });

const app = express();
app.use(session({ store, secret: 'only-for-this-benchmark', resave: false, saveUninitialized: false }));

app.post('/login/:user', (request, response) => {
  request.session.user = request.params.user;
  response.end();
});

app.use((request, response, next) => (request.session.user === undefined ? response.sendStatus(401) : next()));

app.get('/me', (request, response) => response.json(request.session.user));

app.post('/cart/:item', (request, response) => {
  request.session.cart = [...(request.session.cart ?? []), request.params.item];
  response.end();
});

app.post('/logout', (request, response, next) => request.session.destroy((error) => (error ? next(error) : response.end())));

app.listen(process.env.PORT);
