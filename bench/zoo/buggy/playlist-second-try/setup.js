import { db } from '../../support/mongodb.js';

await db.collection('playlists').insertOne({ _id: 'party', tracks: [], version: 1 });
await db.client.close();
