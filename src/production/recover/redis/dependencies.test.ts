import { describe, expect, it } from 'vitest';
import { findAllocations, linkDependencies } from './dependencies.ts';
import { orderGroups } from './group-order.ts';
import type { Group, GroupKey, KeyedWrite } from './groups.ts';
import { findReferences, RangeBlocks } from './identifiers.ts';

/** Both sides wrote the key `contested`, the other keys are new, and every counter of the loser ends at `last`. */
async function analyse(lines: readonly string[], contested: string | null, last: string | null = '42') {
  const groups = new Map<string, Group>();
  const writes = lines.map((line, transaction): KeyedWrite => {
    const command = line.split(' ').map((word) => Buffer.from(word, 'latin1'));
    const name = String(command[1]);
    const reason = name === contested ? 'conflict' : null;
    const key: GroupKey = { database: 0, key: Buffer.from(name), command: '', wasDeleted: false, wasPresent: false, conflict: reason };
    if (reason === null) key.atFork = 'absent';
    const group: Group = groups.get(name) ?? { number: groups.size + 1, transactions: [], keys: [key], writes: 1, reason };
    group.transactions.push(transaction + 1);
    groups.set(name, group);
    return { transaction, group, command, keys: group.keys };
  });
  async function* replay() {
    yield* writes;
  }
  await linkDependencies(
    [...groups.values()],
    replay(),
    await findAllocations(replay(), { read: async () => last, refresh: async () => {} }),
  );
  return orderGroups([...groups.values()]);
}

const putBack = (groups: readonly Group[]) =>
  groups.flatMap(({ reason, keys }) => (reason === null ? keys.map(({ key }) => String(key)) : []));
const UUID = '0c1d42ab-0042-4e42-8a42-42abcdef0042';

describe('ids that link Redis writes', () => {
  it.each([
    'INCR ids',
    'DECR ids',
    'INCRBY ids 10',
    'HINCRBY ids order 1',
    'ZINCRBY ids 1 order',
    'ZADD ids INCR 1 order',
    'SET ids 42',
    'SET ids 43',
    'MSET ids 42',
    'HSET ids order 42',
    'HSET ids 42 ann',
    'SET ids {"last":42}',
    'RPUSH ids ann',
    'SREM ids 42',
  ])('a contested %s holds back the later writes with its number', async (line) => {
    const later = ['SET order42 x', 'HSET field 42 x', 'SADD member 42', 'SET value INV-0042', 'SET binary \u0081*'].slice(
      0,
      /42 ann|last|SREM/.test(line) ? 4 : 5,
    );
    expect(putBack(await analyse(['SET earlier #42', line, ...later, 'SET other 420', `SET random ${UUID}`], 'ids'))).toEqual([
      'earlier',
      'other',
      'random',
    ]);
  });

  it.each([['INCR ids', 'DEL ids'], ['JSON.NUMINCRBY ids $.n 1']])(
    '%s with an unknown result holds back every number',
    async (...lines) => {
      expect(putBack(await analyse([...lines, 'SET payment 977', 'SET note text'], 'ids'))).toEqual(['note']);
    },
  );

  it.each(['SREM pool', 'ZREM pool', 'HDEL pool', 'LREM pool 1', 'SMOVE pool used'])(
    'a code that %s takes holds back the later writes with that code',
    async (take) => {
      for (const code of ['SAVEX', 'save-me', 'X7K2P', 'gr\xc3\xbcn']) {
        const json = JSON.stringify({ save: code });
        const uses = [`SET plain ${code}`, `SET owner:${code} ann`, `SET json ${json}`, `SET encoded ${btoa(json)}`, 'SET binary \u0081*'];
        expect(putBack(await analyse([`${take} ${code}`, ...uses, 'SET other thank-you'], 'pool')), code).toEqual(['other']);
      }
    },
  );

  it.each([
    ['SAVEY', []],
    [null, []],
    [UUID.replace('0c', 'ff'), []],
    ['42', []],
    ['ab', []],
    ['{"job":"mail"}', ['coupon', 'voucher']],
  ])('a pop that leaves %j holds back the later writes that may contain its code', async (remaining, expected) => {
    for (const pop of ['LPOP pool', 'ZPOPMIN pool', 'RPOPLPUSH pool used']) {
      const lines = ['SET earlier x', pop, 'SET coupon SAVEX', `SET voucher ${UUID}`];
      expect(putBack(await analyse(lines, 'pool', remaining)), pop).toEqual(['earlier', ...expected]);
    }
  });

  it('a code is found between any words, including its own beginning', async () => {
    for (let seed = 1; seed <= 60; seed++) {
      const draw = (salt: number) => [...((seed * salt) % 997).toString(3)].map((digit) => ['ab', 'C', 'def'][Number(digit)]).join('-');
      const lines = [`SREM pool ${draw(31)}`, `SET use ${draw(57)}/${draw(31)},${draw(91)}`, 'SET other x'];
      expect(putBack(await analyse(lines, 'pool')), `seed ${seed}`).toEqual(['other']);
    }
  });

  it('a key that both sides created holds back a chain of references', async () => {
    const lines = ['SET order:42 ann', `SET payment:${UUID} 42`, `SET receipt:ann ${UUID}`, 'SADD mails receipt:ann', 'SET order:77 bob'];
    expect(putBack(await analyse(lines, 'order:42'))).toEqual(['order:77']);
  });

  it.each(['%2242%22', '\\u002242\\u0022', 'INV2026000042', btoa('[[42],{}]'), `{"body":"${btoa('{"f\xc3\xbcr":42}')}"}`, '\u0081*'])(
    'a number is found in the encoded value %j',
    async (value) => {
      const lines = ['SET order:42 ann', `SET payment ${value}`, 'SET time #1798509140042'];
      expect(putBack(await analyse(lines, 'order:42'))).toEqual(['time']);
    },
  );

  it.each(['shop:1:order42', 'order:A42:items', 'order42:items', 'app2:v3:seat:42C'])('the key %s gives out its number', async (key) => {
    expect(putBack(await analyse([`SET ${key} ann`, 'SET payment #42', 'SET app2:v3:note x'], key))).toEqual(['app2:v3:note']);
  });

  it.each(['HSET shop:7:orders 42 ann', 'SADD orders 42', 'ZADD shop:7:orders 1.5 42', 'SREM hall:7:seats A42'])(
    'a write needs the member of %s, which the winner may give out after the save',
    async (line) => {
      const [, collection, payment] = await analyse(['SET user:42 x', line, 'SET payment #42'], null);
      expect([...(payment?.needs ?? [])].map(({ number }) => number)).toContain(collection?.number);
    },
  );

  it('a number is found in Base64 at every alignment', () => {
    for (let seed = 1; seed <= 14; seed++) {
      const number = String((seed * 2654435761) % 1_000_003);
      const text = JSON.stringify({ pad: '?'.repeat(2 ** seed + seed), number });
      for (const encoded of [btoa(text), Buffer.from(text).toString('base64url'), encodeURIComponent(btoa(text.slice(-50)))])
        expect(new Set(findReferences(encoded)).has(number), `seed ${seed}`).toBe(true);
    }
  });

  it('a number that was used before its counter was stored is held back', async () => {
    expect(putBack(await analyse(['SET order:41 x', 'SET ids 41', 'SET order:42 x', 'SET ids 42'], 'ids'))).toEqual([]);
  });

  it('a counter goes back before its numbers, and groups that need each other are merged', async () => {
    const groups = await analyse(['SADD index x', 'INCR ids', 'SADD index 1', 'SET a:70 x', 'SET b:80 #70', 'SET a:70 #80'], null);
    expect(groups.map(({ transactions }) => transactions)).toEqual([[2], [1, 3], [4, 5, 6]]);
  });

  it('the links grow linearly when many keys share a number, and reach the first key', async () => {
    const lines = Array.from({ length: 12_000 }, (_, i) => `SET user:7:item:${1000 + i} x`);
    const groups = await analyse(lines, null);
    expect(putBack(groups)).toHaveLength(lines.length);
    expect(groups.reduce((sum, { needs }) => sum + (needs?.size ?? 0), 0)).toBeLessThan(10 * lines.length);
    expect(putBack(await analyse(lines.slice(0, 100), 'user:7:item:1000'))).toEqual([]);
  });

  it('a number is found in any text, and in each range that includes it', () => {
    for (let seed = 1n; seed <= 500n; seed++) {
      const draw = (salt: bigint) => (((seed + salt) * 0x9e3779b97f4a7c15n) % 2n ** 63n) >> ((seed * salt) % 63n);
      const [first, length] = [draw(1n), draw(5n) + 1n];
      const blocks = new RangeBlocks();
      const cover = blocks.cover(first, first + length);
      const isCovered = (number: bigint) => blocks.containing(number).some((name) => cover.includes(name));
      const probes = [first, first + (draw(11n) % length), first + length, first + 2n * length];
      expect(probes.map(isCovered), `seed ${seed}`).toEqual([true, true, true, false]);
      for (const text of [`a${first}`, `order:00${first}:x`, `{"id":${first}}`, `user1order${first}`])
        expect([...findReferences(text)], `seed ${seed}`).toContain(String(first));
    }
  });
});
