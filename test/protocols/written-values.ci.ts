/** Every writer of the codec, of journals and of groups stores a value equal, or refuses it with its path and changes nothing. */
import { deepStrictEqual } from 'node:assert';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, it, vi } from 'vitest';
import { contentHash, copyValue, Reader, type Schema, schema, type Value, Writer } from '../../src/base/core/index.ts';
import { generateNodeKey } from '../../src/libraries/crypto/index.ts';
import { Membership, SharedMap } from '../../src/libraries/membership/index.ts';
import { JournalFile } from '../../src/libraries/real-time-host/index.ts';
import { decideTogether, serveVoter } from '../../src/libraries/voting/index.ts';
import { byLevel } from '../support/level.ts';
import { anyValue, expectedOf } from '../support/odd-values.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-values-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const seed = 20_261_225;
const samples = fc.sample(anyValue, { seed, numRuns: 300 }) as readonly Value[];

/** False if `write` was refused with a path that begins with `root`. */
async function accepts(root: string, write: () => unknown): Promise<boolean> {
  try {
    await write();
    return true;
  } catch (error) {
    expect(error).toMatchObject({ code: 'LC_VALUE', data: { path: expect.stringMatching(`^${root}`) } });
    return false;
  }
}

it('the samples have many values that are accepted and many that are refused', async () => {
  const accepted = await Promise.all(samples.map((value) => accepts('value', () => copyValue(value, 'value'))));
  expect(accepted.filter(Boolean).length).toBeGreaterThan(80);
  expect(accepted.filter((each) => !each).length).toBeGreaterThan(80);
});

it.each(['value', 'text', 'uint', 'int', 'bytes'] as const)('the schema %s reads what it wrote, or writes nothing', async (name) => {
  const codec = schema[name] as Schema<unknown>;
  const property = fc.asyncProperty(anyValue, async (value) => {
    const w = new Writer();
    if (!(await accepts('(value|text|number|bytes)', () => codec.write(w, value)))) return void expect(w.length).toBe(0);
    deepStrictEqual(codec.read(new Reader(w.take())), expectedOf(value));
  });
  await fc.assert(property, { seed, numRuns: byLevel({ test: 250, all: 1000 }) });
});

it('copyValue returns an equal value with the same hash', async () => {
  const property = fc.asyncProperty(anyValue, async (value) => {
    if (!(await accepts('row', () => copyValue(value, 'row')))) return;
    deepStrictEqual(
      copyValue(value, 'row'),
      expectedOf(value, (bytes) => bytes),
    );
    expect(contentHash(copyValue(value, 'row'))).toBe(contentHash(value as Value));
  });
  await fc.assert(property, { seed, numRuns: byLevel({ test: 250, all: 1000 }) });
});

it('a journal file has exactly the records that it accepted', async () => {
  const open = (): JournalFile => new JournalFile(join(folder, 'journal'), (error) => expect.unreachable(error.message));
  const file = open();
  const journal = file.journal('größe', schema.value);
  const accepted: unknown[] = [];
  for (const value of samples)
    if (await accepts('value', () => journal.write(value, false, () => undefined)))
      accepted.push(expectedOf(value, (bytes) => Buffer.from(bytes)));
  deepStrictEqual(journal.records(), accepted);
  file.close();
  const again = open();
  deepStrictEqual(again.journal('größe', schema.value).records(), accepted);
  again.close();
});

it('a shared map has the same values at the writer, at another member and in its file', async () => {
  const file = join(folder, 'map');
  const first = await Membership.join();
  const second = await Membership.join({ seeds: [first.address] });
  const [own, other] = [first.map('m', { file }), second.map('m')];
  const expected = new Map<string, unknown>();
  await Promise.all(
    samples.map(async (value, i) => {
      const key = typeof value === 'string' ? value : `key ${i}`;
      if (await accepts('(key|value)', () => own.set(key, value))) expected.set(key, expectedOf(value));
    }),
  );
  await vi.waitUntil(() => other.keys.length === expected.size, { timeout: 240_000 });
  const contentOf = (map: SharedMap): unknown => new Map(map.keys.map((key) => [key, map.get(key)]));
  deepStrictEqual([contentOf(own), contentOf(other)], [expected, expected]);
  await Promise.all([first.close(), second.close()]);
  const reopened = new SharedMap({ id: 1, send: () => undefined }, { file });
  deepStrictEqual(contentOf(reopened), expected);
  reopened.close();
});

it('tags reach another member equal, and refused tags leave the earlier ones', async () => {
  const times = { gossipUs: 1000 };
  const first = await Membership.join({ times });
  const second = await Membership.join({ times, seeds: [first.address] });
  let expected: unknown = null;
  for (const value of samples.slice(0, 100)) {
    if (await accepts('(member.)?tags', () => first.setTags(value))) expected = expectedOf(value);
    deepStrictEqual(first.tags, expected);
    const seen = (): unknown => second.members.find(({ address }) => address === first.address)?.tags;
    await vi.waitFor(() => deepStrictEqual(seen(), expected), { timeout: 240_000, interval: 2 });
  }
  await Promise.all([first.close(), second.close()]);
});

it('voters are asked the question as it was written', async () => {
  const heard: string[] = [];
  const voter = await serveVoter({ key: generateNodeKey(), file: join(folder, 'voter'), ready: ({ subject }) => heard.push(subject) > 0 });
  const texts: readonly unknown[] = ['\ufeffgo?', 'a\0b', 'ok \ud83d', ...samples];
  const subjects = texts.filter((value): value is string => typeof value === 'string' && value !== '').slice(0, 20);
  const accepted: string[] = [];
  for (const [i, subject] of subjects.entries()) {
    const ask = async () =>
      expect((await decideTogether({ voters: [voter], question: { id: `${i}`, subject }, timeoutMs: 200_000 })).decision).toBe('go');
    if (await accepts('question.subject', ask)) accepted.push(subject);
  }
  await voter.close();
  expect(heard).toEqual(accepted);
  expect(accepted).not.toContain('ok \ud83d');
});
