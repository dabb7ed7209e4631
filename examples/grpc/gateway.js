// Takes orders over HTTP, and passes them to the stock service.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { credentials, status } from '@grpc/grpc-js';
import { Stock } from './proto.js';

const stock = new Stock(process.env.STOCK_ADDRESS, credentials.createInsecure());
const reserve = promisify(stock.reserve.bind(stock));

createServer(async (request, response) => {
  try {
    response.end(JSON.stringify(await reserve(await json(request), { deadline: Date.now() + 5000 })));
  } catch (error) {
    response.writeHead(error.code === status.FAILED_PRECONDITION ? 409 : 503).end(error.details);
  }
}).listen(process.env.PORT);
