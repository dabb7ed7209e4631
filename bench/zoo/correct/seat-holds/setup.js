import { db } from '../../support/mongodb.js';

await db.collection('seats').insertMany(Array.from({ length: 100 }, (_, i) => ({ _id: `A${i + 1}`, sold: false, heldUntil: new Date(0) })));
await db.client.close();
