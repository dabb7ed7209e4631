import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { verbs } from '../../src/cli/index.ts';
import { root } from '../../tools/modules.ts';
import { pages, slowPages } from '../../tools/pages.ts';
import { allFiles } from '../tidy/source.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const countWords = (path: string): number => read(path).trim().split(/\s+/).length;
const prose = allFiles().filter((path) => path.endsWith('.md'));
const { scripts } = JSON.parse(read('package.json')) as { scripts: { [name: string]: string } };

/** [file: match] for everything in the prose that the pattern's first group names. */
function named(pattern: RegExp): [path: string, name: string][] {
  return prose.flatMap((path) => [...read(path).matchAll(pattern)].map(([, name = '']): [string, string] => [path, name]));
}

describe('the prose is true', () => {
  it.each(Object.keys(pages).filter((path) => !slowPages.includes(path)))('%s is what `npm run docs` writes', (path) => {
    expect(read(path)).toBe(pages[path]?.(read(path)));
  });

  it('links lead somewhere', () => {
    const links = named(/\]\((?!https?:|#)([^)#\s]+)(?:#[^)]*)?\)/g);
    expect(links.filter(([path, link]) => !existsSync(join(root, dirname(path), link)))).toEqual([]);
  });

  it('links to a heading lead to one', () => {
    const slug = (heading: string) =>
      heading
        .toLowerCase()
        .replace(/[^\p{L}\p{N} _-]/gu, '')
        .replaceAll(' ', '-');
    const links = named(/\]\((?!https?:)([^)#\s]*#[^)\s]+)\)/g);
    expect(links.length).toBeGreaterThan(50);
    const dead = links.filter(([path, link]) => {
      const [file = '', anchor] = link.split('#');
      const headings = read(file === '' ? path : join(dirname(path), file)).matchAll(/^#+ (.*)$/gm);
      return ![...headings].some(([, heading = '']) => slug(heading) === anchor);
    });
    expect(dead).toEqual([]);
  });

  it('paths of the repository that are named are there', () => {
    const paths = named(/`((?:src|test|tools|bench|bin|docs|\.ci)\/[\w./*-]+)`/g).filter(([, name]) => !name.includes('*'));
    expect(paths.length).toBeGreaterThan(10);
    expect(paths.filter(([, name]) => !existsSync(join(root, name)))).toEqual([]);
  });

  it('scripts that are named exist', () => {
    const missing = named(/npm run ([a-z][a-z:-]*)/g).filter(([, name]) => scripts[name] === undefined);
    expect(missing).toEqual([]);
  });

  it('verbs that are named exist', () => {
    const known = new Set([...verbs.map(({ name }) => name), 'help']);
    const used = named(/npx lightcone ([a-z]+)/g);
    expect(used.filter(([, name]) => !known.has(name))).toEqual([]);
  });

  it("the README's test command is what CI runs, to the letter", () => {
    const [, command = 'none'] = /^(npm ci && .*npm test)$/m.exec(read('README.md')) ?? [];
    expect(command).toContain('LIGHTCONE_INSTALL=1');
    expect(read('.ci/run').split(/\n */)).toContain(`${command} || status=1`);
  });
});

describe('the manual', () => {
  it('has no guide of more than 2,000 words, with its code and tables, as `wc -w` counts them', () => {
    const guides = prose.filter((path) => path.startsWith('docs/guides/'));
    const lengths = guides.map((path) => ({ path, words: countWords(path) }));
    expect(guides.length).toBeGreaterThan(30);
    expect(lengths.filter(({ words }) => words > 2000)).toEqual([]);
  });

  it('links every page in its index, docs/README.md', () => {
    const index = read('docs/README.md');
    const manual = prose.filter((path) => /^docs\/(?!decisions\/|formulas\/|README)/.test(path));
    expect(manual.filter((path) => !index.includes(`](${path.slice('docs/'.length)})`))).toEqual([]);
  });

  it.each([
    ['README.md', 900],
    ['docs/tutorial.md', 1200],
    ['docs/', 135_000],
    ['docs/guides/', 50_000],
    ['skills/', 800],
  ])('keeps %s within %i words', (start, limit) => {
    const words = prose.filter((path) => path.startsWith(start)).reduce((sum, path) => sum + countWords(path), 0);
    expect(words).toBeGreaterThan(0);
    expect(words).toBeLessThanOrEqual(limit);
  });

  it("shows the tutorial's service as it is", () => {
    const [, shown = 'no code'] = /```python\n([^`]+)```/.exec(read('docs/tutorial.md')) ?? [];
    expect(read('examples/gift-cards/shop/views.py')).toContain(shown);
  });

  it('leaves the earlier releases of Lightcone to the upgrade notes', () => {
    const mentions = named(/\b((?:earlier|former)\s+releases?|832b9c7|c06e937|0343bf1b|034662f3|04e750d8|46d25837|b0ce01f2)\b/gi);
    expect(mentions.filter(([path]) => /^docs\/(guides|reference)\//.test(path))).toEqual([]);
  });

  it('spells "timeout" and "failover" without a hyphen, except in the names of values', () => {
    const hyphenated = named(/(?<![`-])\b(time-out|fail-over)/gi);
    // That page repeats the names of recorded metrics.
    expect(hyphenated.filter(([path]) => path !== 'bench/README.md')).toEqual([]);
  });
});
