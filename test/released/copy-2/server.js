// A museum that loses a ticket. Its exhibitions are in MongoDB, and their tickets in MariaDB.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { MongoClient } from 'mongodb';
import { createPool } from 'mysql2/promise';

const exhibitions = new MongoClient(process.env.MONGODB_URL).db().collection('exhibitions');
const pool = createPool(process.env.MYSQL_URL);

async function answer(request) {
  if (request.method === 'GET') return 200;
  const exhibition = await exhibitions.findOne({ title: (await json(request)).title });
  if (!exhibition) return 404;
  const [[{ unsold }]] = await pool.query('SELECT unsold FROM tickets WHERE hall = ?', [exhibition.hall]);
  await pool.query('UPDATE tickets SET unsold = ? WHERE hall = ?', [unsold - 1, exhibition.hall]);
  return 200;
}

createServer(async (request, response) => {
  response.writeHead(await answer(request), { 'content-type': 'application/json' }).end('{}');
}).listen(process.env.PORT);
