import { serve } from '../../support/http.js';
import { db, isDuplicateKey } from '../../support/mongodb.js';

const inbox = db.collection('inbox');
const parcels = db.collection('parcels');

/** Events arrive twice and out of order. The one with the highest sequence number wins. */
async function apply({ parcel, sequence, status }) {
  try {
    await parcels.updateOne({ _id: parcel }, { $setOnInsert: { sequence: 0 } }, { upsert: true });
  } catch (error) {
    if (!isDuplicateKey(error)) throw error;
  }
  await parcels.updateOne({ _id: parcel, sequence: { $lt: sequence } }, { $set: { sequence, status, updatedAt: new Date() } });
}

serve({
  async 'POST /webhooks/carrier'({ body: event }) {
    const entry = await inbox.findOneAndUpdate(
      { eventId: event.id },
      { $setOnInsert: { event, receivedAt: new Date() }, $inc: { deliveries: 1 } },
      { upsert: true, returnDocument: 'after' },
    );
    if (!entry.processedAt) {
      await apply(event);
      await inbox.updateOne({ _id: entry._id }, { $set: { processedAt: new Date() } });
    }
    return { received: true };
  },
});
