import { describe, expect, it } from 'vitest';
import { bans, pureBans } from './bans.ts';
import { forgottenFields } from './copies.ts';
import { importRings, importRules, neverImported } from './imports.ts';
import { apply, type Rule } from './rule.ts';
import { shapeRules } from './shape.ts';
import { sourceFile } from './source.ts';

const rules: readonly Rule[] = [...importRules, ...pureBans, ...bans, ...shapeRules];
const header = '/** What it is for. */\n';

/** [rule, path, text that breaks it, text that keeps it] */
const cases: readonly (readonly [string, string, string, string])[] = [
  ['layer', 'src/core/a.ts', "import { x } from '../trace/index.ts';", "import { x } from './b.ts';"],
  ['layer', 'src/trace/a.ts', "import { x } from '../scenario/index.ts';", "import { x } from '../core/index.ts';"],
  ['layer', 'src/protocols/raft/a.ts', "import type { X } from '../paxos/index.ts';", "import { x } from '../../trace/index.ts';"],
  ['layer', 'src/checkers/a.ts', "export { x } from '../catalog/index.ts';", "export { x } from '../core/index.ts';"],
  ['layer', 'src/experiments/a.ts', "import type { X } from '../comparison/index.ts';", "import { x } from '../contents/index.ts';"],
  ['layer', 'src/traffic/a.ts', "import type { X } from '../contents/index.ts';", "import { x } from '../systems/index.ts';"],
  ['no-simulator', 'src/comparison/a.ts', "import type { X } from '../simulation/index.ts';", "import { x } from '../report/index.ts';"],
  ['no-simulator', 'src/experiments/a.ts', "import { x } from '../runner/index.ts';", "import { x } from '../traffic/index.ts';"],
  ['no-simulator', 'src/contents/a.test.ts', "import { x } from '../programs/index.ts';", "import { x } from '../systems/index.ts';"],
  ['folder-layer', 'src/programs/faults/a.ts', "import { x } from '../run/b.ts';", "import { x } from '../runtime/disk/b.ts';"],
  [
    'folder-layer',
    'src/programs/runtime/disk/a.ts',
    "import type { X } from '../../databases/b.ts';",
    "import { x } from '../crypto/b.ts';",
  ],
  ['folder-layer', 'src/programs/run/a.ts', "type X = import('../search/b.ts').X;", "type X = import('../faults/b.ts').X;"],
  ['folder-layer', 'src/programs/run/a.ts', "import { x } from '../index.ts';", "import { x } from '../../core/index.ts';"],
  ['folder-layer', 'src/programs/shared/a.ts', '', ''],
  ['public-api', 'src/trace/a.ts', "import { x } from '../core/codec.ts';", "import { x } from '../core/index.ts';"],
  ['public-api', 'src/trace/a.test.ts', "import { x } from '../core/codec.ts';", "import { x } from '../core/testing.ts';"],
  ['outside', 'src/runner/a.ts', "import { x } from '../../test/a.ts';", "import { x } from './b.ts';"],
  ['package', 'src/core/testing.ts', "import fc from 'fast-check';", "import { x } from './b.ts';"],
  ['package', 'src/runner/a.ts', "import { x } from 'vitest';", "import { x } from 'node:fs';"],
  ['test-only', 'src/core/a.ts', "import { x } from './testing.ts';", "import { x } from './b.ts';"],
  ['clock', 'src/core/a.ts', 'const now = Date.now();', 'const now = input.now;'],
  ['clock', 'src/catalog/a.ts', 'const now = new Date();', 'const now = world.nowUs;'],
  ['clock-global', 'src/core/a.ts', 'const now = performance.now();', 'const it = { performance: 1 };'],
  ['randomness', 'src/core/a.ts', 'const r = Math.random();', 'const r = random.below(3);'],
  ['inexact-mathematics', 'src/core/a.ts', 'const r = Math.log(3);', 'const r = Math.floor(3) + 2 ** 32;'],
  ['inexact-mathematics', 'src/core/a.ts', 'const r = x ** 2;', 'const r = x * x;'],
  ['timers', 'src/core/a.ts', 'setTimeout(f, 1);', 'out.setTimeout(f, 1);'],
  ['promises', 'src/core/a.ts', 'async function f() {}', 'function f() {}'],
  ['promises', 'src/core/a.ts', 'const f = async () => 1;', 'const f = () => 1;'],
  ['promise-global', 'src/core/a.ts', 'const p = Promise.resolve();', 'const p = { Promise: 1 };'],
  ['platform', 'src/core/a.ts', 'console.log(1);', 'function f(console: Log) { console.log(1); }'],
  ['platform', 'src/core/a.ts', 'const g = globalThis;', 'const g = 1;'],
  ['process', 'src/trace/a.ts', 'const e = process.env;', 'const e = process.id;'],
  ['locale', 'src/core/a.ts', 'const order = a.localeCompare(b);', 'const order = a < b;'],
  ['platform-import', 'src/core/a.ts', "import { x } from 'node:fs';", "import { x } from './b.ts';"],
  ['platform-import', 'src/core/a.ts', "const x = import('lodash');", "import { x } from './b.ts';"],
  ['export-star', 'src/core/a.ts', "export * from './b.ts';", "export * as b from './b.ts';"],
  ['any', 'src/core/a.ts', 'const x: any = 1;', 'const x: unknown = 1; const any = 2;'],
  ['switched-off', 'src/core/a.test.ts', "it.skip('x', f);", "it('x', f);"],
  ['switched-off', 'src/core/a.test.ts', "describe.only('x', f);", "describe.each([1])('x', f);"],
  ['eval', 'src/core/a.ts', "eval('1');", "evaluate('1');"],
  ['compiler-silenced', 'src/core/a.ts', '// @ts-ignore\nf();', 'f();'],
  ['unfinished', 'src/core/a.ts', '// TODO: finish', '// done'],
  ['file-name', 'src/core/A.ts', '', ''],
  ['file-name', 'src/core/someThing.ts', '', ''],
  ['vague-name', 'src/core/utils.ts', '', ''],
  ['vague-name', 'src/core/helpers/a.ts', '', ''],
  ['vague-name', 'src/core/test-helpers.ts', '', ''],
  ['function-length', 'src/core/a.ts', `function f() {\n${'g();\n'.repeat(70)}}`, `function f() {\n${'g();\n'.repeat(60)}}`],
  ['function-length', 'src/a.test.ts', `it('x', () => {\n${'g();\n'.repeat(70)}});`, `describe('x', () => {\n${'g();\n'.repeat(70)}});`],
];

describe('the tidy rules', () => {
  it.each(cases)('%s in %s: refuses %j', (name, path, bad, good) => {
    const [rule] = rules.filter((each) => each.name === name);
    if (rule === undefined) throw new Error(`no rule ${name}`);
    expect(apply([rule], [sourceFile(path, header + bad)])).not.toEqual([]);
    if (good !== bad) expect(apply([rule], [sourceFile(path, header + good)])).toEqual([]);
  });

  it('each has a snippet above that breaks it, and names what to do instead', () => {
    const tried = new Set([...cases.map(([name]) => name), 'header']);
    expect(rules.filter(({ name, instead }) => !tried.has(name) || instead.length < 10).map(({ name }) => name)).toEqual([]);
  });

  it('a file without a header, or with a long one, is refused', () => {
    const judge = (text: string): number =>
      apply(
        shapeRules.filter(({ name }) => name === 'header'),
        [sourceFile('src/core/a.ts', text)],
      ).length;
    expect([judge('f();'), judge(`/**\n${' * x\n'.repeat(9)} */`), judge(`/**\n${' * x\n'.repeat(8)} */`), judge('/** x */')]).toEqual([
      1, 1, 0, 0,
    ]);
  });

  it('bans of pure modules let hosts and tests be', () => {
    const text = `${header}const now = Date.now();`;
    const rule = pureBans.filter(({ name }) => name === 'clock');
    expect(
      apply(
        rule,
        ['src/cli/a.ts', 'src/core/a.test.ts', 'bench/a.ts'].map((path) => sourceFile(path, text)),
      ),
    ).toEqual([]);
  });

  it('a file that nobody imports and a ring of imports are found', () => {
    const a = sourceFile('src/core/a.ts', "import { b } from './b.ts'; export const a = b;");
    const b = sourceFile('src/core/b.ts', "import { a } from './a.ts'; export const b = 1;");
    const typed = sourceFile('src/core/b.ts', "import type { a } from './a.ts'; export const b = 1;");
    const dead = sourceFile('src/core/dead.ts', 'export const c = 1;');
    expect(neverImported([a, b, dead])).toEqual(['src/core/dead.ts']);
    const types = sourceFile('src/core/c.d.ts', "declare module 'c' {}");
    expect(neverImported([types, sourceFile('src/core/index.ts', "import 'c';")])).toEqual([]);
    expect(neverImported([types])).toEqual(['src/core/c.d.ts']);
    expect(importRings([a, b])).toEqual([['src/core/a.ts', 'src/core/b.ts', 'src/core/a.ts']]);
    expect(importRings([a, typed])).toEqual([]);
  });

  const copies: readonly (readonly [fault: string, fields: string, clone: string, encode: string])[] = [
    ['A.x is forgotten in clone', 'x = 0;', '', 'w.uint(this.x);'],
    ['A.x is forgotten in encode', 'x = 0;', 'copy.x = this.x;', ''],
    ['A.#x is forgotten in encode', '#x = 0;', 'copy.#x = this.#x;', 'w.uint(other.x);'],
    ['A.x is forgotten in encode', '/** A cache. Not state: */ x = 0;', 'copy.x = this.x;', ''],
    ['A.x is forgotten in clone', '/** Not encoded: it follows from y. */ x = 0;', '', ''],
    ['A.x is forgotten in clone', 'readonly x = new Map();', '', 'w.value(this.x);'],
    ['A.x is changed in place, but a clone shares it', 'x: number[] = [];', 'copy.x = this.x;', 'w.value(this.x);'],
    ['A.x is changed in place, but a clone shares it', 'x = new Set();', 'copy.x = this.x;', 'w.value(this.x);'],
  ];
  it.each(copies)('%s: %j', (fault, fields, clone, encode) => {
    const text = `class A { ${fields} clone() { const copy = new A(); ${clone} return copy; } encode(w) { ${encode} } }`;
    expect(forgottenFields([sourceFile('src/core/a.ts', text)])).toEqual([`src/core/a.ts:1 ${fault}`]);
  });

  it('a field that a superclass has and no class copies is found, in another file too', () => {
    const base = sourceFile('src/core/base.ts', 'export abstract class Base { y = 0; copyBase(from) { } }');
    const leaf = sourceFile('src/core/a.ts', 'class A extends Base { clone() { new A().copyBase(this); } encode(w) { w.uint(this.y); } }');
    expect(forgottenFields([base, leaf])).toEqual(['src/core/base.ts:1 Base.y is forgotten in clone']);
  });

  it.each([
    'x = 0; clone() { new A().copyX(this); } copyX(from) { this.x = from.x; } encode(w) { const { x } = this; w.uint(x); }',
    'x = 0; clone() { return new A(this.x); } encode(w) { w.value(this.snapshot()); } snapshot() { return this.x; }',
    '/** Not state: each step sets it. */ x = 0; clone() { return new A(); } encode(w) {}',
    '/** Shared until it is written. */ x = []; clone() { copy.x = this.x; } encode(w) { w.value(this.x); }',
    'x: readonly number[] = []; clone() { copy.x = this.x; } encode(w) { w.value(this.x); }',
    'readonly x: number; static y = 0; clone() { return new A(); } encode(w) {}',
    'x = 0; clone(): never { throw new Error(); } encode(w) {}',
    'x = 0; encode(w) {}',
    'x = 0; copy(from) { this.x = from.x; } encodePart(w) { w.uint(this.x); }',
  ])('every field is copied and encoded, or need not be: %j', (members) => {
    expect(forgottenFields([sourceFile('src/core/a.ts', `class A { ${members} }`)])).toEqual([]);
  });
});
