import { DataTypes, Sequelize } from 'sequelize';
import { ADVISORY_LOCK, DATABASE_URL, retry, serve } from './server.js';

const sequelize = new Sequelize(DATABASE_URL, { logging: false, define: { timestamps: false } });
const Item = sequelize.define('item', { stock: DataTypes.INTEGER });
const Booking = sequelize.define('booking', { room_id: DataTypes.INTEGER });
const Member = sequelize.define('member', { name: DataTypes.TEXT });
const Tag = sequelize.define('tag', { name: { type: DataTypes.TEXT, primaryKey: true } });

async function book(transaction) {
  if ((await Booking.count({ where: { room_id: 1 }, transaction })) >= 1) return false;
  await Booking.create({ room_id: 1 }, { transaction });
}

async function join(transaction) {
  if (await Member.findOne({ where: { name: 'ann' }, transaction })) return false;
  await Member.create({ name: 'ann' }, { transaction });
}

serve({
  async buy() {
    const item = await Item.findByPk(1);
    await item.update({ stock: item.stock - 1 });
  },
  buy_lock: () =>
    sequelize.transaction(async (transaction) => {
      const item = await Item.findByPk(1, { lock: true, transaction });
      await item.update({ stock: item.stock - 1 }, { transaction });
    }),
  buy_compute: () => Item.increment({ stock: -1 }, { where: { id: 1 } }),
  book: () => sequelize.transaction(book),
  book_isolation: () => retry(() => sequelize.transaction({ isolationLevel: 'SERIALIZABLE' }, book)),
  join,
  join_statement: () =>
    sequelize.transaction(async (transaction) => {
      await sequelize.query(ADVISORY_LOCK, { transaction });
      return join(transaction);
    }),
  async tag() {
    if (await Tag.findByPk('new')) return;
    await Tag.create({ name: 'new' });
  },
  async tag_upsert() {
    if (await Tag.findByPk('new')) return;
    await Tag.bulkCreate([{ name: 'new' }], { ignoreDuplicates: true });
  },
});
