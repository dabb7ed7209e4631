import { db } from '../../support/mongodb.js';

await db.collection('checklists').insertOne({ _id: 'launch', items: [], etag: 'initial' });
await db.client.close();
