import { db } from '../../support/mongodb.js';

await db.collection('orders').createIndex({ cart: 1 }, { unique: true });
await db.collection('counters').insertOne({ _id: 'orders', value: 5000 });
await db.client.close();
