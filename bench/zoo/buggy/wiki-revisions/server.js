import { refuse, serve } from '../../support/http.js';
import { db } from '../../support/mongodb.js';

const pages = db.collection('pages');

serve({
  'GET /pages/:id': async ({ params }) => (await pages.findOne({ _id: params.id })) ?? refuse(404, 'no such page'),
  async 'PUT /pages/:id'({ params, body }) {
    const { matchedCount } = await pages.updateOne(
      { _id: params.id, revision: { $gte: body.baseRevision } },
      { $set: { text: body.text, editedAt: new Date() }, $inc: { revision: 1 } },
    );
    if (matchedCount === 0) refuse(409, 'the page has changed since you opened it');
  },
});
