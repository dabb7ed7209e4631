import mongoose from 'mongoose';
import { serve } from './server.js';

const DUPLICATE_KEY = 11000;
const memberSchema = new mongoose.Schema({ name: String });
if (process.env.FIX === 'index')
  memberSchema.index({ name: 1 }, { name: 'name_unique', unique: true, partialFilterExpression: { name: { $exists: true } } });
await mongoose.connect(process.env.MONGODB_URL);
const Item = mongoose.model('Item', new mongoose.Schema({ _id: Number, stock: Number }));
const Member = mongoose.model('Member', memberSchema);
await Promise.all([Item.init(), Member.init()]);
await Item.updateOne({ _id: 1 }, { $setOnInsert: { stock: 100 } }, { upsert: true });

async function join() {
  if (await Member.findOne({ name: 'ann' })) return false;
  await Member.create({ name: 'ann' });
}

serve({
  async buy() {
    const item = await Item.findById(1);
    item.stock -= 1;
    await item.save();
  },
  buy_compute: () => Item.updateOne({ _id: 1 }, { $inc: { stock: -1 } }),
  join,
  join_index: () => join().catch((error) => (error.code === DUPLICATE_KEY ? false : Promise.reject(error))),
});
