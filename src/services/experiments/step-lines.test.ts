import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { type SourceFrame, SourcePlaces } from './source-places.ts';
import { chooseFrames, type TracedStatement } from './step-lines.ts';

const frame = (file: string, line: number, call = ''): SourceFrame => ({ file, line, column: 1, code: call, call });
const sent = (text: string, ...stack: SourceFrame[]): TracedStatement => ({
  text,
  shape: text,
  tables: text.split(' ').slice(1, 2),
  peer: 'pay.example',
  role: 'data',
  stack,
});
const placesOf = (...statements: TracedStatement[]) => chooseFrames(statements).map((each) => `${each?.file}:${each?.line}`);

describe('the line of a statement', () => {
  const [helper, router] = [frame('db', 1), frame('router', 9)];

  it('is not in a helper that different statements share, also for COMMIT', () => {
    const read = sent('SELECT a', helper, frame('shop', 2), router);
    const write = sent('UPDATE a', helper, frame('shop', 3), router);
    const commit = { ...sent('COMMIT', frame('db', 7), frame('shop', 1), router), role: 'control' } as const;
    expect(placesOf(read, write, commit)).toEqual(['shop:2', 'shop:3', 'shop:1']);
  });

  describe('beside a method that sends two statements', () => {
    const insert = sent('INSERT wp_posts', frame('db', 5), frame('shop', 4), router);
    const besideReadsOf = (tables: readonly string[], statement: TracedStatement, file = 'shop') =>
      placesOf(statement, ...tables.map((table, i) => sent(`SELECT ${table} ${i}`, helper, frame(file, 20 + i), router)))[0];

    it('is outside its file if the tables are unrelated', () => expect(besideReadsOf(['a', 'b'], insert)).toBe('shop:4'));
    it('is in its file if they use one table', () => expect(besideReadsOf(['a', 'a'], insert)).toBe('db:5'));
    it('is in its file if their callers are too', () => expect(besideReadsOf(['a', 'b'], insert, 'db')).toBe('db:5'));
    it('is in its file if that names the table', () =>
      expect(besideReadsOf(['a', 'b'], sent('INSERT wp_posts', frame('db', 5, 'insert(posts)'), router))).toBe('db:5'));
  });

  it('is the call of an ORM that sends the same statements for each caller', () => {
    const saves = [1, 2].flatMap((line) => ['SELECT a', 'UPDATE a'].map((text) => sent(text, frame('model', 5), frame('shop', line))));
    expect(new Set(placesOf(...saves))).toEqual(new Set(['model:5']));
  });

  it('is the only caller of a helper if that caller spells out the address', () => {
    const call = sent('POST /charges {}', frame('http', 1, 'fetch(url)'), frame('shop', 4, "post('https://pay.example/charges')"), router);
    expect(placesOf({ ...call, role: 'call' })).toEqual(['shop:4']);
  });
});

describe('the source of a frame', () => {
  const folder = mkdtempSync(join(tmpdir(), 'source-places-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  function write(name: string, text: string): string {
    const path = join(folder, name);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    return path;
  }
  const framesAt = (path: string) => new SourcePlaces().framesOf([{ path, line: 1, column: 1 }]);
  function framesThroughMap(source: string) {
    write('src/sell.js', '\n  sell();');
    write('.next/server/[id].js.map', JSON.stringify({ version: 3, sources: [source], names: [], mappings: 'AACA' }));
    return framesAt(write('.next/standalone/.next/server/[id].js', 's()\n//# sourceMappingURL=%5Bid%5D.js.map'));
  }

  it.each(['../../src/sell.js', 'webpack://@my/shop/./src/sell.js?1a', 'turbopack:///[project]/src/sell.js'])(
    'is found in a standalone build whose map names %s',
    (source) =>
      expect(framesThroughMap(source)).toMatchObject([{ file: expect.stringMatching(/src\/sell\.js$/), line: 2, code: 'sell();' }]),
  );

  it('is found through two source maps when the first was copied to another folder, as SvelteKit adapters do', () => {
    const mapTo = (source: string, mappings: string) => JSON.stringify({ version: 3, sources: [source], names: [], mappings });
    write('kit/src/buy.js', '\nbuy();');
    write('kit/.kit/adapter/buy.js', 'buy();\n//# sourceMappingURL=buy.js.map');
    write('kit/.kit/adapter/buy.js.map', mapTo('../../../src/buy.js', 'AACA'));
    write('kit/build/buy.js.map', mapTo('../.kit/adapter/buy.js', 'AAAA'));
    expect(framesAt(write('kit/build/buy.js', 'buy();\n//# sourceMappingURL=buy.js.map'))).toMatchObject([{ line: 2, code: 'buy();' }]);
  });

  it('is left out for a bundled package', () => expect(framesThroughMap('../../node_modules/pg/index.js')).toEqual([]));

  it('leaves minified code out of a source line, and removes its control characters', () => {
    expect(framesAt(write('min.js', 'a();'.repeat(100)))[0]?.code).toBeNull();
    expect(framesAt(write('escape.js', 'a("\u001b[2J")'))[0]?.code).toBe('a(" [2J")');
  });
});
