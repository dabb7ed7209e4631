import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Random, type Value } from '../../base/core/index.ts';
import { spreadingMessages } from '../../protocols/gossip/index.ts';
import { Counter, latticeOf } from '../crdt/index.ts';
import { withFailingDisk } from '../real-time-host/testing.ts';
import { type JoinOptions, Membership, SharedMap } from './index.ts';

const running: Membership[] = [];
const folder = mkdtempSync(join(tmpdir(), 'lightcone-map-'));
afterEach(async () => {
  await Promise.all(running.splice(0).map((member) => member.close()));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const times = { periodUs: 200_000, gossipUs: 10_000 };

async function enter(options: JoinOptions = {}): Promise<Membership> {
  const member = await Membership.join({ times, ...options });
  running.push(member);
  return member;
}

const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await new Promise((done) => setTimeout(done, 10));
};

it('members share a map, and newcomers get all of it', async () => {
  const first = await enter();
  const others = await Promise.all([1, 2, 3].map(() => enter({ seeds: [first.address] })));
  const maps = [first, ...others].map((member) => member.map('settings'));
  const heard: Value[] = [];
  const late = await enter({ seeds: [first.address] });
  await Promise.all(maps.map((map, i) => map.set(`key ${i}`, { from: i })));
  for (const key of ['__proto__', 'constructor', '']) await maps[0]?.set(key, key);
  // More than one packet holds.
  const many = byLevel({ test: 150, all: 2000 });
  for (let i = 0; i < many; i++) void maps[1]?.set(`many ${i}`, 'x'.repeat(1000));
  const settings = late.map('settings', { onChange: (key, value) => heard.push([key, value]) });
  const all = [...maps, settings];
  await until(() => all.every((map) => map.keys.length === many + 7));
  for (const map of all) expect([map.get('key 2'), map.get('__proto__'), map.get('toString')]).toEqual([{ from: 2 }, '__proto__', null]);
  expect(heard).toContainEqual(['key 3', { from: 3 }]);
  await settings.set('key 2', 'newer');
  await until(() => all.every((map) => map.get('key 2') === 'newer'));
});

it('counters lose no count, also of a member that starts again without a file', async () => {
  const lattice = latticeOf(
    (replica) => new Counter(replica),
    (counter, { value }: { value: number }) => void counter.add(value),
  );
  const first = await enter();
  const likes = first.map('likes', { lattice });
  for (const total of [3, 6]) {
    const second = await enter({ seeds: [first.address] });
    const own = second.map('likes', { lattice });
    await Promise.all([own.set('page', 1), likes.set('page', 1), own.set('page', 1)]);
    await until(() => own.get('page') === total && likes.get('page') === total);
    await second.leave();
  }
  await expect(likes.set('page', 'no number')).rejects.toThrow('a counter takes whole numbers');
  await likes.set('page', 1);
  expect(likes.get('page')).toBe(7);
});

it('a file keeps the map while everybody is away', async () => {
  const file = join(folder, 'map');
  const before = await enter();
  const map = before.map('settings', { file });
  expect(() => before.map('settings')).toThrow('the map "settings" is open already');
  await map.set('theme', 'dark');
  await expect(map.set('theme', 'x'.repeat(1_000_001))).rejects.toThrow('an entry has at most 1000000');
  await before.close();
  await expect(map.set('theme', 'light')).rejects.toThrow('this member has left its group');
  expect((await enter()).map('settings', { file }).get('theme')).toBe('dark');
});

it('a failed write is taken back, and the next one succeeds', async () => {
  const file = join(folder, 'failing');
  const member = await enter();
  const map = member.map('settings', { file });
  await map.set('theme', 'dark');
  await withFailingDisk(async () => {
    for (const theme of ['light', 'blue']) await expect(map.set('theme', theme)).rejects.toMatchObject({ code: 'LC_FILE' });
  });
  expect(map.get('theme')).toBe('dark');
  await map.set('size', 12);
  await member.close();
  const again = (await enter()).map('settings', { file });
  expect([again.get('theme'), again.get('size')]).toEqual(['dark', 12]);
});

it('a member that is restored from a backup of its file loses and doubles no count', async () => {
  const lattice = latticeOf(
    (replica) => new Counter(replica),
    (counter, { value }: { value: number }) => void counter.add(value),
  );
  const [file, backup] = [join(folder, 'restored'), join(folder, 'backup')];
  const first = await enter();
  const likes = first.map('likes', { lattice });
  const before = await enter({ seeds: [first.address] });
  const own = before.map('likes', { lattice, file });
  await own.set('page', 1);
  copyFileSync(file, backup);
  await own.set('page', 10);
  await until(() => likes.get('page') === 11);
  await before.close();
  copyFileSync(backup, file);
  const port = Number(before.address.split(':')[1]);
  const restored = (await enter({ seeds: [first.address], port })).map('likes', { lattice, file });
  await restored.set('page', 100);
  await until(() => restored.get('page') === 111 && likes.get('page') === 111);
  expect(restored.keys).toEqual(['page']);
});

it('a member that is closed refuses new maps and tags', async () => {
  const member = await enter();
  await member.close();
  for (const use of [() => member.map('late'), () => member.setTags(1)])
    expect(use).toThrow(expect.objectContaining({ code: 'LC_CLOSED' }));
});

it('a round of rumours encodes only the entries that it sends', async () => {
  let reads = 0;
  const counted = (text: string): Value => Object.defineProperty({}, 'text', { enumerable: true, get: () => ++reads && text });
  const sent: unknown[] = [];
  const map = new SharedMap({ id: 1, send: (_to, { type }) => sent.push(type) }, {});
  const large = 'x'.repeat(300_000);
  const entries = Array.from({ length: 50 }, (_, i) => ({ key: `${i}`, state: { ms: 1, by: 2, value: counted(large) } }));
  map.receive(2, { type: 'rumour', entries });
  reads = 0;
  map.meet([1, 2]);
  map.close();
  expect(sent).toContain('rumour');
  expect(reads).toBeLessThan(10);
});

it('messages that nobody can have sent honestly change nothing', () => {
  let answers = 0;
  const map = new SharedMap({ id: 1, send: () => answers++ }, {});
  map.meet([1, 2]);
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const random = new Random(5, 'messages');
  for (let i = 0; i < 5000; i++) map.receive(2, spreadingMessages.sample(random));
  expect(map.keys).toEqual([]);
  expect(answers).toBeGreaterThan(0);
  expect(warn).toHaveBeenCalledOnce();
  warn.mockRestore();
  map.close();
});

it('members that leave right after they joined hand all their keys to one that stays', async () => {
  const first = await enter();
  const kept = first.map('jobs');
  const work = async (name: string): Promise<readonly string[]> => {
    const member = await enter({ seeds: [first.address] });
    const map = member.map('jobs');
    for (let i = 0; i < 1100; i++) await map.set(`${name} ${i}`, i);
    await member.leave();
    return map.unconfirmedKeys;
  };
  expect(await Promise.all(['a', 'b'].map(work))).toEqual([[], []]);
  expect(kept.keys).toHaveLength(2200);
});

it('a handover survives lost messages, and confirms a key that the heir has replaced', async () => {
  const random = new Random(3, 'loss');
  const queue: (() => void)[] = [];
  const linkTo = (id: number, other: () => SharedMap) =>
    new SharedMap({ id, send: (_to, message) => random.below(4) > 0 && queue.push(() => other().receive(id, message)) }, {});
  const leaver: SharedMap = linkTo(1, () => heir);
  const heir: SharedMap = linkTo(2, () => leaver);
  for (let i = 0; i < 300; i++) await leaver.set(`${i}`, i);
  await heir.set('0', 'newer');
  while (leaver.handOver([2])) while (queue.length > 0) queue.shift()?.();
  expect([leaver.unconfirmedKeys, heir.keys.length, heir.get('0')]).toEqual([[], 300, 'newer']);
  for (const map of [leaver, heir]) map.close();
});

it('a member that leaves takes no more changes', async () => {
  const member = await enter();
  const map = member.map('jobs');
  const left = member.leave();
  await expect(map.set('late', 1)).rejects.toThrow('this member is leaving its group');
  await left;
});

it('a member says which keys nobody took over', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const member = await enter({ seeds: [(await enter()).address] });
  const map = member.map('only here');
  await map.set('key', 1);
  await member.leave();
  expect(map.unconfirmedKeys).toEqual(['key']);
  expect(warn.mock.calls[0]?.[0]).toContain('1 of the keys of the map "only here"');
  warn.mockRestore();
});
