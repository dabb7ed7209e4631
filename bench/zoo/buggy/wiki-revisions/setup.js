import { db } from '../../support/mongodb.js';

await db.collection('pages').insertOne({ _id: 'home', text: '# Home', revision: 1, editedAt: new Date() });
await db.client.close();
