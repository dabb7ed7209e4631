import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient } from './generated/client.ts';
import { DATABASE_URL, retry, serve } from './server.js';

const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: DATABASE_URL }) });
const where = { id: 1 };

async function book(tx) {
  if ((await tx.bookings.count({ where: { room_id: 1 } })) >= 1) return false;
  await tx.bookings.create({ data: { room_id: 1 } });
}

async function join(tx = prisma) {
  if (await tx.members.findFirst({ where: { name: 'ann' } })) return false;
  await tx.members.create({ data: { name: 'ann' } });
}

serve({
  async buy() {
    const { stock } = await prisma.items.findUnique({ where });
    await prisma.items.update({ where, data: { stock: stock - 1 } });
  },
  buy_lock: () =>
    prisma.$transaction(async (tx) => {
      const [{ stock }] = await tx.$queryRaw`SELECT stock FROM items WHERE id = 1 FOR UPDATE`;
      await tx.items.update({ where, data: { stock: stock - 1 } });
    }),
  buy_compute: () => prisma.items.update({ where, data: { stock: { increment: -1 } } }),
  book: () => prisma.$transaction(book),
  book_isolation: () => retry(() => prisma.$transaction(book, { isolationLevel: 'Serializable' })),
  join,
  join_statement: () =>
    prisma.$transaction(async (tx) => {
      await tx.$executeRaw`SELECT pg_advisory_xact_lock(hashtext('members'))`;
      return join(tx);
    }),
  async tag() {
    if (await prisma.tags.findUnique({ where: { name: 'new' } })) return;
    await prisma.tags.create({ data: { name: 'new' } });
  },
  async tag_upsert() {
    if (await prisma.tags.findUnique({ where: { name: 'new' } })) return;
    await prisma.tags.createMany({ data: { name: 'new' }, skipDuplicates: true });
  },
});
