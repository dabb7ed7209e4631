import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Counter, latticeOf } from '../crdt/index.ts';
import { type JoinOptions, Membership, SharedMap } from './index.ts';
import { NOT_OPEN, QUESTION } from './map-holders.ts';

const running: Membership[] = [];
afterEach(async () => {
  await Promise.all(running.splice(0).map((member) => member.close()));
  vi.restoreAllMocks();
});

async function enter(options: JoinOptions = {}): Promise<Membership> {
  const member = await Membership.join(options);
  running.push(member);
  return member;
}

const patient = { timeoutMs: 60_000 };
const counting = latticeOf(
  (name) => new Counter(name),
  (counter, { value }: { value: number }) => void counter.add(value),
);

it.each(byLevel({ test: [0], all: [0, 20] }))(
  'newcomers that are ready have all entries, also if their seed has not opened the map (%i %% loss)',
  async (lossPercent) => {
    const seed = await enter();
    const holder = await enter({ seeds: [seed.address] });
    const settings = holder.map('settings');
    await Promise.all(Array.from({ length: 300 }, (_, i) => settings.set(`key ${i}`, i)));
    await holder.ready(patient);
    const newcomers = await Promise.all([1, 2].map(() => enter({ seeds: [seed.address], lossPercent })));
    const counts = newcomers.map(async (member) => {
      const copy = member.map('settings');
      await copy.ready(patient);
      return copy.keys.length;
    });
    expect(await Promise.all(counts)).toEqual([300, 300]);
  },
);

it('the first member, and the first to open a map, are ready without entries', async () => {
  const first = await enter();
  await first.map('one').ready({ timeoutMs: 0 });
  const other = (await enter({ seeds: [first.address] })).map('other');
  await other.ready(patient);
  expect(other.keys).toEqual([]);
});

it.each<[JoinOptions, string]>([
  [{ key: 'other' }, 'has another key'],
  [{ key: 'secret', group: 'other' }, 'belongs to a group with another name'],
])('a member with %j learns that its seed %s', async (options, reason) => {
  const { address } = await enter({ key: 'secret' });
  const member = await enter({ seeds: [address], ...options });
  await expect(member.map('settings').ready(patient)).rejects.toMatchObject({
    code: 'LC_DENIED',
    message: expect.stringContaining(`${address} ${reason}`),
  });
});

it('a member learns that its seed is dead, and becomes ready when the seed is back', async () => {
  const seed = await enter();
  await seed.close();
  const member = await enter({ seeds: [seed.address] });
  await expect(member.ready({ timeoutMs: 500 })).rejects.toMatchObject({
    code: 'LC_UNAVAILABLE',
    message: expect.stringContaining(`${seed.address} is not running`),
  });
  await enter({ port: Number(seed.address.split(':')[1]) });
  await member.ready(patient);
  expect(member.members).toHaveLength(2);
});

it('a map is not ready while a member that may have it is silent, and gossips only to members that may have it', async () => {
  const targets = new Set<number>();
  const map = new SharedMap({ id: 1, send: (to, { type }) => void (type === 'rumour' && targets.add(to)) }, {});
  onTestFinished(() => map.close());
  const others = Array.from({ length: 19 }, (_, i) => i + 2);
  map.meet([1, ...others]);
  for (const member of others.slice(1)) map.receive(member, NOT_OPEN);
  await expect(map.ready({ timeoutMs: 50 })).rejects.toMatchObject({ code: 'LC_UNAVAILABLE', data: { members: [expect.any(String)] } });
  await map.set('rate', 1);
  await expect.poll(() => map.isTelling, { timeout: 60_000 }).toBe(false);
  expect([...targets]).toEqual([2]);
  // A member that opens the map later asks the others.
  map.receive(2, NOT_OPEN);
  map.receive(7, QUESTION);
  await map.set('rate', 2);
  await expect.poll(() => map.isTelling, { timeout: 60_000 }).toBe(false);
  expect([...targets]).toEqual([2, 7]);
});

it('entries of another lattice are reported, from a member and from a file', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-lattice-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'likes.journal');
  const first = await enter();
  await first.map('likes', { lattice: counting, file }).set('post', 1);
  const second = await enter({ seeds: [first.address] });
  const plain = second.map('likes');
  await expect(plain.ready(patient)).rejects.toMatchObject({ code: 'LC_DELTA' });
  expect(plain.refusedKeys).toEqual(['post']);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('the map "likes" refuses the state of "post"'), { code: 'LC_DELTA' }]]);
  await first.close();
  expect(() => second.map('from the file', { file })).toThrow('has "post" in another type');
  expect(second.map('from the file', { file, lattice: counting }).get('post')).toBe(1);
});

it('a map that has refused entries names them when its time is up', async () => {
  vi.spyOn(process, 'emitWarning').mockReturnValue();
  const map = new SharedMap({ id: 1, send: () => {} }, {});
  onTestFinished(() => map.close());
  map.meet([1, 2]);
  map.receive(2, { type: 'rumour', entries: [{ key: 'post', state: 'another type' }] });
  await expect(map.ready({ timeoutMs: 0 })).rejects.toMatchObject({ code: 'LC_DELTA', data: { keys: ['post'] } });
});

it.each([
  ['path', 'file'],
  ['fille', 'file'],
  ['latice', 'lattice'],
])('a map refuses the option %s, without which it would have no %s', async (field, meant) => {
  const member = await enter();
  expect(() => member.map('settings', { [field]: 'x' })).toThrow(`"${field}" would be ignored: name it "${meant}"`);
});

it('a lattice, file or list of seeds in place of the options is refused', async () => {
  const member = await enter();
  expect(() => member.map('likes', counting as never)).toThrow('got the lattice itself in place of an object: pass it as { lattice }');
  expect(() => member.map('likes', 'likes.journal' as never)).toThrow('got a string in place of an object');
  await expect(Membership.join([member.address] as never)).rejects.toThrow('got a list in place of an object: pass an object with seeds');
});
