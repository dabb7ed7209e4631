import { db } from '../../support/mongodb.js';

const comments = Array.from({ length: 100 }, (_, i) => ({ _id: i + 1, text: 'First!', likedBy: [], likes: 0, deletedAt: null }));
await db.collection('comments').insertMany(comments);
await db.client.close();
