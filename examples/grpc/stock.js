// A gRPC service that reserves one piece of an item for an order. With FIXED, it locks the item first.
import { Server, ServerCredentials, status } from '@grpc/grpc-js';
import pg from 'pg';
import { Stock } from './proto.js';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on('error', () => {});
const LOCK = process.env.FIXED ? ' FOR UPDATE' : '';

async function reserve(db, { item, id }) {
  const { rows } = await db.query(`SELECT pieces FROM items WHERE name = $1${LOCK}`, [item]);
  if ((await db.query('SELECT FROM reservations WHERE id = $1', [id])).rowCount > 0) return true;
  if (!(rows[0]?.pieces > 0)) return false;
  await db.query('UPDATE items SET pieces = $1 WHERE name = $2', [rows[0].pieces - 1, item]);
  await db.query('INSERT INTO reservations VALUES ($1, $2)', [id, item]);
  return true;
}

async function inTransaction(work) {
  const db = await pool.connect();
  if (db.listenerCount('error') === 0) db.on('error', () => {});
  try {
    await db.query('BEGIN');
    const result = await work(db);
    await db.query('COMMIT');
    db.release();
    return result;
  } catch (error) {
    db.release(error);
    throw error;
  }
}

const server = new Server();
server.addService(Stock.service, {
  reserve({ request }, respond) {
    inTransaction((db) => reserve(db, request)).then(
      (isReserved) =>
        isReserved ? respond(null, { orderId: request.id }) : respond({ code: status.FAILED_PRECONDITION, details: 'sold out' }),
      (error) => respond({ code: status.UNAVAILABLE, details: error.message }),
    );
  },
});
server.bindAsync(`0.0.0.0:${process.env.PORT}`, ServerCredentials.createInsecure(), (error) => {
  if (error) throw error;
});
process.on('SIGTERM', () => server.tryShutdown(() => pool.end()));
