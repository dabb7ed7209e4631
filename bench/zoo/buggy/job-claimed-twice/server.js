import { serve } from '../../support/http.js';
import { db } from '../../support/mongodb.js';

serve({
  async 'POST /reminders'({ body }) {
    const { insertedId } = await db.collection('reminders').insertOne({ to: body.to, status: 'waiting', createdAt: new Date() });
    return { id: insertedId };
  },
});
