import { serve } from '../../support/http.js';
import { db, isDuplicateKey } from '../../support/mongodb.js';

const orders = db.collection('orders');

/** Numbers are unique, but some are skipped. */
async function nextNumber() {
  const counter = await db.collection('counters').findOneAndUpdate({ _id: 'orders' }, { $inc: { value: 1 } }, { returnDocument: 'after' });
  return `ORD-${counter.value}`;
}

serve({
  async 'POST /carts/:cart/order'({ params: { cart } }) {
    const existing = await orders.findOne({ cart });
    if (existing) return existing;
    try {
      await orders.insertOne({ cart, number: await nextNumber(), placedAt: new Date() });
    } catch (error) {
      if (!isDuplicateKey(error)) throw error;
    }
    return orders.findOne({ cart });
  },
});
