import { randomBytes } from 'node:crypto';
import { refuse, serve } from '../../support/http.js';
import { db } from '../../support/mongodb.js';

const HOLD_MS = 30_000;
const seats = db.collection('seats');

serve({
  async 'POST /seats/:id/hold'({ params, body: { customer } }) {
    const hold = { customer, token: randomBytes(12).toString('hex'), heldUntil: new Date(Date.now() + HOLD_MS) };
    const isAvailable = { $or: [{ customer }, { sold: false, heldUntil: { $lt: new Date() } }] };
    const { matchedCount } = await seats.updateOne({ _id: params.id, ...isAvailable }, { $set: hold });
    return matchedCount === 1 ? hold : refuse(409, 'the seat is taken');
  },
  async 'POST /seats/:id/confirm'({ params, body }) {
    const barcode = String(Math.floor(Math.random() * 1e12));
    const sell = [{ $set: { sold: true, barcode: { $ifNull: ['$barcode', barcode] }, soldAt: { $ifNull: ['$soldAt', '$$NOW'] } } }];
    const seat = await seats.findOneAndUpdate({ _id: params.id, token: body.token }, sell, { returnDocument: 'after' });
    return seat ? { seat: seat._id, barcode: seat.barcode } : refuse(410, 'the hold has expired');
  },
});
