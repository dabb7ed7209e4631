import { randomBytes } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { db } from '../../support/mongodb.js';

const checklists = db.collection('checklists');

serve({
  'GET /checklists/:id': async ({ params }) => (await checklists.findOne({ _id: params.id })) ?? refuse(404, 'no such checklist'),
  async 'PUT /checklists/:id'({ params, body, headers }) {
    const saved = await checklists.findOneAndUpdate(
      { _id: params.id, etag: headers['if-match'] },
      { $set: { items: body.items, etag: randomBytes(8).toString('hex') }, $currentDate: { savedAt: true } },
      { returnDocument: 'after' },
    );
    return saved ?? refuse(412, 'the checklist has changed');
  },
});
