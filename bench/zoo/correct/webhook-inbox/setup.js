import { db } from '../../support/mongodb.js';

await db.collection('inbox').createIndex({ eventId: 1 }, { unique: true });
await db.client.close();
