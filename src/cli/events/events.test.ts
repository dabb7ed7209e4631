import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openEventStore } from '../../libraries/event-store/index.ts';
import { run } from '../shell/main.ts';
import { recordingIo } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-events-cli-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const path = (name: string): string => join(folder, name);
const store = path('shop.db');

/** The exit code, and what was printed. */
async function events(...words: string[]): Promise<readonly [code: number, out: string, err: string]> {
  const io = recordingIo();
  const code = await run(['events', ...words], io);
  return [code, io.outText(), io.errText()];
}

beforeAll(async () => {
  let now = Date.parse('2026-03-01T10:00Z');
  const shop = openEventStore(store, { now: () => now });
  await shop.append('order-1', [{ type: 'Ordered', data: { cents: 500 }, tags: ['ann'], metadata: { by: 'web' } }]);
  now += 3_600_000;
  await shop.append('order-1', [{ type: 'Paid', data: { cents: 500 } }]);
  await shop.append('order-2', [{ type: 'Ordered', data: { cents: 700 }, tags: ['ben'] }]);
  await shop.close();
});

describe('lightcone events', () => {
  it('at: what the events amounted to at a moment or position', async () => {
    expect(await events('at', '2026-03-01T10:30Z', '--store', store)).toEqual([0, '{\n  "Ordered": 1\n}\n', '']);
    expect(await events('at', '2', '--store', store)).toEqual([0, '{\n  "Ordered": 1,\n  "Paid": 1\n}\n', '']);
    writeFileSync(path('sum.mjs'), 'export default { initial: () => 0, evolve: (sum, { data }) => sum + data.cents };');
    expect(await events('at', '3', '--store', store, '--type', 'Ordered', '--state', path('sum.mjs'))).toEqual([0, '1200\n', '']);
  });

  it('replay: the state after each event', async () => {
    const [code, out] = await events('replay', '--store', store, '--stream', 'order-1');
    expect([
      code,
      out
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line).state),
    ]).toEqual([0, [{ Ordered: 1 }, { Ordered: 1, Paid: 1 }]]);
  });

  it('tail: the last events and those that come, until Ctrl-C', async () => {
    const io = recordingIo();
    const running = run(['events', 'tail', '--store', store, '--tag', 'ann'], io);
    while (!io.outText().includes('order-1')) await new Promise((resolve) => setTimeout(resolve, 10));
    io.interrupt();
    expect([await running, io.errText()]).toEqual([130, 'interrupted: after 1 events\n']);
  });

  it('export and import: every event at its place, with its time, and never twice', async () => {
    const copy = path('copy.db');
    expect(await events('export', '--store', store, '--out', path('shop.jsonl'))).toEqual([0, '', '']);
    expect(readFileSync(path('shop.jsonl'), 'utf8').split('\n')[0]).toBe(
      '{"position":1,"time":"2026-03-01T10:00:00.000Z","stream":"order-1","version":1,"type":"Ordered","data":{"cents":500},"tags":["ann"],"metadata":{"by":"web"},"export":2}',
    );
    expect(await events('import', path('shop.jsonl'), '--store', copy)).toEqual([0, `3 events imported into ${copy}\n`, '']);
    expect(await events('export', '--store', copy)).toEqual([0, readFileSync(path('shop.jsonl'), 'utf8'), '']);
    const again = `LC_CONFLICT: order-1 has version 2 in ${copy}, and event 1 comes next: import into a new store\n`;
    expect(await events('import', path('shop.jsonl'), '--store', copy)).toEqual([5, '', again]);
  });

  it('import: a line that is cut off is named, and nothing is imported', async () => {
    writeFileSync(path('cut.jsonl'), readFileSync(path('shop.jsonl'), 'utf8').slice(0, -30));
    const [code, , err] = await events('import', path('cut.jsonl'), '--store', path('cut.db'));
    expect([code, err]).toEqual([2, expect.stringMatching(/^LC_EVENT: line 3 is no event: it is not JSON \(.*\)\n$/)]);
    expect(await events('verify', '--store', path('cut.db'))).toEqual([0, `${path('cut.db')} is whole: 0 events\n`, '']);
  });

  it('import: accepts a byte order mark, CRLF and UTF-16, and names the line that is not UTF-8', async () => {
    const text = `\ufeff${readFileSync(path('shop.jsonl'), 'utf8').replaceAll('\n', '\r\n')}`;
    const saved = { utf8: Buffer.from(text), little: Buffer.from(text, 'utf16le'), big: Buffer.from(text, 'utf16le').swap16() };
    for (const [name, bytes] of Object.entries(saved)) {
      writeFileSync(path(name), bytes);
      expect(await events('import', path(name), '--store', path(`${name}.db`))).toEqual([0, expect.stringMatching(/^3 events/), '']);
    }
    writeFileSync(path('latin'), '\n{"time":"2026-03-04T12:00:00Z","stream":"a","version":1,"type":"T","data":"Zoë"}', 'latin1');
    const refusal = 'LC_FILE: line 2 is not valid UTF-8: save the file as UTF-8\n';
    expect(await events('import', path('latin'), '--store', path('latin.db'))).toEqual([2, '', refusal]);
  });

  it('export: a filtered export that lost its end is refused by import', async () => {
    const [, lines] = await events('export', '--store', store, '--stream', 'order-1');
    writeFileSync(path('part.jsonl'), `${lines.split('\n')[0]}\n`);
    expect(await events('import', path('part.jsonl'), '--store', path('part.db'))).toEqual([
      2,
      '',
      expect.stringMatching(/cut off after 1 lines/),
    ]);
  });

  it('no action prints the password of an address that it cannot use', async () => {
    const addresses = ['mysql://u:hunter2@h/d', 'postgres://u:hunter2@h:x/d', 'postgres://u:1/hunter2@h/d', 'host=h password=hunter2'];
    for (const address of addresses)
      for (const action of [['export'], ['verify'], ['import', path('shop.jsonl')], ['export', address]]) {
        const [code, out, err] = await events(...action, '--store', address);
        expect([code, out, err.includes('hunter2'), err.slice(0, 8)]).toEqual([2, '', false, 'LC_USAGE']);
      }
  });

  it('verify: names what was altered, removed or lost its tags', async () => {
    expect(await events('verify', '--store', store)).toEqual([0, `${store} is whole: 3 events\n`, '']);
    const damage = async (name: string, sql: string): Promise<string> => {
      await events('import', path('shop.jsonl'), '--store', path(name));
      const database = new DatabaseSync(path(name));
      database.exec(sql);
      database.close();
      const [code, out] = await events('verify', '--store', path(name));
      expect(code).toBe(1);
      return out.replace(path(name), name);
    };
    const altered = await damage('altered.db', `UPDATE events SET data = '{"cents":1}' WHERE position = 2`);
    expect(altered).toBe('altered.db is damaged after 1 events: the event at position 2 (Paid in order-1) was altered\n');
    const removed = await damage('removed.db', 'DELETE FROM events WHERE position = 1');
    expect(removed).toBe('removed.db is damaged after 0 events: the event at position 1 is missing\n');
    const untagged = await damage('untagged.db', 'DELETE FROM tags');
    expect(untagged).toBe('untagged.db is damaged after 3 events: the event at position 1 is not found by its tags\n');
  });

  it.each([
    [['tail'], 'LC_USAGE: events tail needs --store FILE or --store postgres://...'],
    [['tail', '--store', 'absent.db'], 'LC_FILE: absent.db cannot be read: there is no such file'],
    [['import', 'absent.jsonl', '--store', 'new.db'], 'LC_FILE: absent.jsonl cannot be read: there is no such file'],
    [['at', 'noon', '--store', store], 'LC_USAGE: a moment is a time such as 2026-12-22T12:00, or a position, not "noon"'],
    [['at', '04.03.2026', '--store', store], 'LC_USAGE: a moment is a time such as 2026-12-22T12:00, or a position, not "04.03.2026"'],
    [['export', 'all', '--store', store], 'LC_USAGE: events export takes no "all"'],
  ])('%j: one sentence, and no new file', async (words, sentence) => {
    expect(await events(...words)).toEqual([2, '', `${sentence}\n`]);
    expect([existsSync('absent.db'), existsSync('new.db')]).toEqual([false, false]);
  });
});
