import { refuse, serve } from '../zoo/support/http.js';
import { call } from '../zoo/support/outside.js';
import { sql, transaction } from '../zoo/support/postgres.js';
import { drawResources } from './draw.js';

const withLogin = (handle) => async (request) => {
  const [user] = await sql('SELECT id FROM users WHERE token = $1', [request.headers.authorization]);
  return handle({ ...request, user: user ?? refuse(401, 'log in first') });
};

const resources = drawResources(Number(process.env.OPERATIONS), process.env.DRAW);
const routes = resources.flatMap((resource) => Object.entries(resource.routes({ sql, transaction, call })));
serve(Object.fromEntries(routes.map(([route, handle]) => [route, withLogin(handle)])));
