import typeorm from 'typeorm';
import { serve } from '../support/http.js';
import { connection, retryWhileUnreachable } from '../support/postgres.js';

const Order = new typeorm.EntitySchema({ name: 'Order', tableName: 'orders', columns: { id: { type: 'integer', primary: true } } });

const database = await retryWhileUnreachable(() =>
  typeorm.createConnection({ type: 'postgres', url: process.env.DATABASE_URL, extra: connection, entities: [Order] }),
);

serve({ 'POST /orders': (id) => database.getRepository(Order).save({ id: Number(id) }) });
