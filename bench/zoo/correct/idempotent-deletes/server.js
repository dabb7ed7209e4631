import { refuse, serve } from '../../support/http.js';
import { db } from '../../support/mongodb.js';

const comments = db.collection('comments');

async function findComment(id) {
  return (await comments.findOne({ _id: Number(id), deletedAt: null })) ?? refuse(404, 'no such comment');
}

serve({
  async 'PUT /comments/:id/likes/:user'({ params: { id, user } }) {
    const { _id } = await findComment(id);
    await comments.updateOne({ _id, deletedAt: null, likedBy: { $ne: user } }, { $push: { likedBy: user }, $inc: { likes: 1 } });
  },
  // Of two overlapping deletes both may answer 204, while a later one gets 404. Clients treat the two alike.
  async 'DELETE /comments/:id'({ params }) {
    const { _id } = await findComment(params.id);
    await comments.updateOne({ _id, deletedAt: null }, { $set: { text: '', likedBy: [], likes: 0, deletedAt: new Date() } });
  },
});
