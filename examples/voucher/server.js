/** A shop whose voucher may be redeemed once by each customer. Two overlapping requests can both pass the check. */
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';

const db = new DatabaseSync(`${process.env.DATA_DIR}/shop.db`);
db.exec('CREATE TABLE IF NOT EXISTS redemptions (customer TEXT NOT NULL, cents INTEGER NOT NULL)');

const findRedemption = db.prepare('SELECT 1 FROM redemptions WHERE customer = ?');
const addRedemption = db.prepare('INSERT INTO redemptions (customer, cents) VALUES (?, ?)');

async function redeem(customer) {
  if (findRedemption.get(customer)) return 409;
  const { cents } = await (await fetch('https://prices.example/voucher')).json();
  addRedemption.run(customer, cents);
  return 201;
}

createServer(async (request, response) => {
  const [, action, customer] = request.url.split('/');
  const status = request.method === 'POST' && action === 'redeem' ? await redeem(customer).catch(() => 500) : 404;
  response.writeHead(status).end();
}).listen(process.env.PORT);
