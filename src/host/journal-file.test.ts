import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { type HostJournal, type LightconeError, schema } from '../core/index.ts';
import { JournalFile } from './index.ts';
import { withFailingDisk } from './testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-journal-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const never = (error: LightconeError): never => {
  throw error;
};
const open = (path: string): JournalFile => new JournalFile(path, never);
const write = (journal: HostJournal<string>, record: string, checkpoint = false): Promise<void> =>
  new Promise((done) => journal.write(record, checkpoint, () => done()));

/** What the journals a and b have in the file. */
function recordsIn(path: string): readonly (readonly string[])[] {
  const file = open(path);
  const records = ['a', 'b'].map((name) => file.journal(name, schema.text).records());
  file.close();
  return records;
}

/** Two groups of records in two journals, and what is left of them for each number of lines. */
async function twoGroups(path: string): Promise<void> {
  const file = open(path);
  const [a, b] = [file.journal('a', schema.text), file.journal('b', schema.text)];
  await Promise.all([write(a, 'one'), write(b, 'two'), write(a, 'three')]);
  await Promise.all([write(a, 'snapshot', true), write(b, 'four'), write(a, 'five')]);
  file.close();
}

describe('after a crash', () => {
  test('a journal has a prefix of its records with all that were durable, wherever the file was cut', async () => {
    const path = join(folder, 'cut');
    await twoGroups(path);
    const whole = readFileSync(path);
    expect(whole.toString().split('\n')).toHaveLength(3);
    const first = whole.indexOf('\n') + 1;
    for (let length = 0; length <= whole.length; length++) {
      writeFileSync(path, whole.subarray(0, length));
      const [a, b] =
        length === whole.length
          ? [
              ['snapshot', 'five'],
              ['two', 'four'],
            ]
          : length < first
            ? [[], []]
            : [['one', 'three'], ['two']];
      expect(recordsIn(path), `${length} bytes`).toEqual([a, b]);
    }
  });

  test('blocks of the last line that did not reach the disk are no damage', async () => {
    const path = join(folder, 'hole');
    await twoGroups(path);
    const bytes = readFileSync(path);
    bytes.fill(0, bytes.length - 30, bytes.length - 10);
    writeFileSync(path, bytes);
    expect(recordsIn(path)).toEqual([['one', 'three'], ['two']]);
    // And nothing of them is in the way of what comes.
    const file = open(path);
    await write(file.journal('a', schema.text), 'six');
    file.close();
    expect(recordsIn(path)).toEqual([['one', 'three', 'six'], ['two']]);
  });
});

test('a damaged byte is refused in one sentence, and the file stays as it is', async () => {
  const path = join(folder, 'damaged');
  await twoGroups(path);
  const whole = readFileSync(path);
  const first = whole.indexOf('\n');
  for (let at = 0; at < whole.length - 1; at += 3) {
    const bytes = Buffer.from(whole);
    bytes[at] = bytes[at] === 0x31 ? 0x32 : 0x31;
    writeFileSync(path, bytes);
    expect(() => open(path), `byte ${at}`).toThrow(`line ${at <= first ? 1 : 2} of the journal ${path} is damaged`);
    expect(readFileSync(path)).toEqual(bytes);
  }
});

test('a node that starts again in the same process finds what it wrote last', () => {
  const file = open(join(folder, 'again'));
  const journal = file.journal('a', schema.text);
  journal.write('one', false, () => undefined);
  expect(journal.records()).toEqual(['one']);
  journal.write('two', false, () => undefined);
  expect(journal.records()).toEqual(['one', 'two']);
  file.close();
});

test('checkpoints keep the file short, and other journals in it whole', async () => {
  const path = join(folder, 'short');
  const file = open(path);
  const [a, b] = [file.journal('a', schema.text), file.journal('b', schema.text)];
  await write(b, 'stays');
  for (let i = 0; i < 12; i++) await Promise.all([write(a, `${i}`.repeat(100_000), true), write(a, `after ${i}`)]);
  file.close();
  expect(statSync(path).size).toBeLessThan(1_500_000);
  expect(recordsIn(path)).toEqual([['11'.repeat(100_000), 'after 11'], ['stays']]);
});

test('a disk that fails is told, and nothing is durable from then on', async () => {
  const path = join(folder, 'failing');
  let done = 0;
  const error = await withFailingDisk(
    () =>
      new Promise<LightconeError>((failed) => {
        const journal = new JournalFile(path, failed).journal('a', schema.text);
        journal.write('one', false, () => done++);
      }),
  );
  expect(error.message).toBe(`the journal ${path} cannot be used (EIO)`);
  expect(done).toBe(0);
});

test('two processes cannot write one journal', async () => {
  const path = join(folder, 'shared');
  const first = open(path);
  await write(first.journal('a', schema.text), 'one');
  const second = open(path);
  await write(second.journal('a', schema.text), 'two');
  expect(() => {
    const journal = first.journal('a', schema.text);
    journal.write('three', false, () => undefined);
    journal.records();
  }).toThrow(`the journal ${path} was changed by another process: run one node with it, not two`);
  first.close();
  second.close();
  expect(recordsIn(path)).toEqual([['one', 'two'], []]);
});

test('what is no file is refused', () => {
  expect(() => open(folder)).toThrow(`the journal ${folder} cannot be used (EISDIR)`);
  if (process.platform !== 'win32') expect(() => open('/dev/null')).toThrow('the journal /dev/null cannot be used (it is no file)');
});
