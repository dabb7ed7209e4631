// Books seats. A mutex keeps two requests from booking the same seat, but each worker of the cluster has a mutex of its own.
import cluster from 'node:cluster';
import { createServer } from 'node:http';
import { availableParallelism } from 'node:os';
import pg from 'pg';

let queue = Promise.resolve();

function runExclusive(work) {
  const result = queue.then(work);
  queue = result.catch(() => {});
  return result;
}

async function book(pool, seat, guest) {
  const { rows } = await pool.query('SELECT guest FROM seats WHERE id = $1', [seat]);
  if (rows[0]?.guest !== null) return 409;
  const onlyIfFree = process.env.FIXED ? 'AND guest IS NULL' : '';
  const { rowCount } = await pool.query(`UPDATE seats SET guest = $2 WHERE id = $1 ${onlyIfFree}`, [seat, guest]);
  return rowCount === 1 ? 201 : 409;
}

if (cluster.isPrimary) {
  for (let i = 0; i < availableParallelism(); i++) cluster.fork();
  cluster.on('exit', () => cluster.fork());
} else {
  const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL, connectionTimeoutMillis: 5000, query_timeout: 5000 });
  pool.on('error', (error) => console.error(error.message));
  createServer(async (request, response) => {
    const [, seat, guest] = request.url.split('/');
    response.statusCode = await runExclusive(() => book(pool, seat, guest)).catch(() => 503);
    response.end();
  }).listen(process.env.PORT);
}
