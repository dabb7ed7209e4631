import { beforeAll, describe, expect, it } from 'vitest';
import { matches } from './accepted.ts';
import { findBreaks } from './compare.ts';
import { withProgram } from './compiler.ts';
import type { Declarations } from './declarations.ts';

/** The released declarations, the current ones, and what the guard must say. */
type Case = readonly [released: string, current: string, ...breaks: string[]];

const a = (members: string): string => `export declare class A { #private; ${members} }`;
const t = (members: string): string => `export interface T { ${members} }`;
const f = (signature: string): string => `export declare function f${signature};`;

const breaking: Record<string, Case> = {
  'a removed export': [f('(): void'), 'export {};', 'pkg f: removed'],
  'a class that is exported only as a type': [a(''), 'declare class A { #private; } export type { A };', 'pkg A: no longer a value'],
  'a removed public member': [a('m(): void;'), a(''), 'A.m: removed'],
  'a removed protected member': [a('protected m(): void;'), a(''), 'A.m: removed'],
  'a removed static member': [a('static m(): void;'), a(''), 'A.m: removed'],
  'a member that became private': [a('protected m(): void;'), a('private m;'), 'A.m: removed'],
  'a member that became protected': [a('m(): void;'), a('protected m(): void;'), 'A.m: now protected'],
  'a member that became public': [a('protected m(): void;'), a('m(): void;'), 'A.m: now public, so a protected override fails'],
  'a field that became readonly': [a('x: number;'), a('readonly x: number;'), 'A.x: now readonly'],
  'a field that became an accessor': [a('x: number;'), a('get x(): number; set x(value: number);'), 'A.x: field became accessor'],
  'a result that an override no longer fits': [a('m(): string | null;'), a('m(): string;'), 'A.m(): no longer accepts null'],
  'a new abstract member': [
    'export declare abstract class A { #private; }',
    'export declare abstract class A { #private; abstract m(): void; }',
    'A.m: new abstract member',
  ],
  'a constructor that became private': [a('constructor();'), a('private constructor();'), 'new A: no longer callable'],
  'a new required constructor parameter': [a('constructor();'), a('constructor(x: number);'), 'new A(parameter 1): now required'],
  'a new required parameter': [f('(x: number): void'), f('(x: number, y: number): void'), 'f(parameter 2): now required'],
  'a removed parameter': [f('(x?: number): void'), f('(): void'), 'f(parameter 1): removed'],
  'a removed overload': [f('(x: number): void') + f('(x: string): void'), f('(x: number): void'), 'f(parameter 1): was string, is number'],
  'a narrowed parameter': [f("(x: 'a' | 'b'): void"), f("(x: 'a'): void"), 'f(parameter 1): no longer accepts "b"'],
  'a widened result': [f('(): Promise<number>'), f('(): Promise<number | null>'), 'f(): may now be null'],
  'a result that became readonly': [f('(): number[]'), f('(): readonly number[]'), 'f(): was number[], is readonly number[]'],
  'a callback that gets more': [
    f('(g: (x: 1) => void): void'),
    f('(g: (x: 1 | 2) => void): void'),
    'f(parameter 1)(parameter 1): may now be 2',
  ],
  'a narrowed constraint': [f('<V>(x: V): void'), f('<V extends string>(x: V): void'), 'f(parameter 1) constraint: was unknown, is string'],
  'a new required field': [t('x: number'), t('x: number; y: number'), 'T.y: new required member'],
  'a field that became required': [t('x?: number'), t('x: number'), 'T.x: now required'],
  'a field that became optional': [t('x: number'), t('x?: number'), 'T.x: now optional'],
  'a removed optional field': [t('x: number; y?: true'), t('x: number'), 'T.y: removed'],
  'a changed field type': [t('x: number'), t('x: string'), 'T.x: was number, is string'],
  'a narrowed method parameter': [t('m(x: 1 | 2): void'), t('m(x: 1): void'), 'T.m(parameter 1): no longer accepts 2'],
  'a changed tuple element': [t('x: [1, string]'), t('x: [1, number]'), 'T.x[1]: was string, is number'],
  'a changed index signature': [t('[key: string]: number'), t('[key: string]: string'), 'T[key]: was number, is string'],
  'a new required type parameter': [t(''), 'export interface T<V> {}', 'T: other type parameters'],
  'a changed conditional type': [
    'export type T<V> = V extends 1 ? 2 : 3;',
    'export type T<V> = V extends 1 ? 2 : 4;',
    'T: was V extends 1 ? 2 : 3, is V extends 1 ? 2 : 4',
  ],
  'a removed constant': ['export declare const c: { a: 1; b: 2 };', 'export declare const c: { a: 1 };', 'c.b: removed'],
  'a renumbered constant': ['export declare const c: { a: 1 };', 'export declare const c: { a: 2 };', 'c.a: was 1, is 2'],
  'a changed alternative of a union': [
    "export type T = { kind: 'a'; x: 1 } | { kind: 'b'; x: 1 } | { kind: 'c' };",
    "export type T = { kind: 'b' } | { kind: 'a'; x: 1 } | { kind: 'd' };",
    'T("b").x: removed',
    'T: may now be "d"',
    'T: no longer accepts "c"',
  ],
  'a change in a type that is not exported': [
    `interface U { x: 1 } ${f('(): Map<string, U>')} export {};`,
    `interface U { y: 1 } ${f('(): Map<string, U>')} export {};`,
    'U.x: removed',
  ],
  'a type that does not resolve': [f('(): number'), f('(): Missing'), 'f(): has a type that does not resolve'],
};

const compatible: Record<string, Case> = {
  'a new export': [f('(): void'), f('(): void') + t('')],
  'a new optional field': [t('x: number'), t('x: number; y?: number')],
  'a new optional parameter': [f('(): void'), f('(x?: number): void')],
  'a new overload': [f('(x: number): void'), f('(x: string): void') + f('(x: number): void')],
  'a widened parameter and a narrowed result': [f('(x: string[]): 1 | 2'), f('(x: readonly string[] | null): 1')],
  'new members of a class, and other private ones': [a('private p; m(other: A): A;'), a('private q; m(other: A): A; n(): void;')],
  'a member that moved to a superclass': [a('m(): void;'), 'declare class B { m(): void; } export declare class A extends B { #private; }'],
  'a new type parameter with a default': [t('x: number; next: T'), 'export interface T<V = number> { x: V; next: T<V> }'],
};

const declarations = (text: string): Declarations => ({ entries: { pkg: 'index.d.ts' }, files: { 'index.d.ts': text } });
const cases = Object.entries({ ...breaking, ...compatible });
const found = new Map<string, string[]>();

beforeAll(() => {
  const versions = cases.flatMap(([, [released, current]]) => [declarations(released), declarations(current)]);
  withProgram([...versions, { entries: {}, files: {} }], (loaded) => {
    for (const [i, [name]] of cases.entries()) found.set(name, findBreaks(loaded, 2 * i, 2 * i + 1));
    found.set('entry point', findBreaks(loaded, 0, versions.length));
  });
});

describe('the API guard', () => {
  it.each(Object.entries(breaking))('reports %s', (name, [, , ...breaks]) => {
    expect(found.get(name)).toEqual(breaks);
  });

  it('reports a removed entry point', () => {
    expect(found.get('entry point')).toEqual(['pkg: removed']);
  });

  it.each(Object.keys(compatible))('allows %s', (name) => {
    expect(found.get(name)).toEqual([]);
  });

  it('accepts a difference only if its whole line matches', () => {
    const lines = ['f(): may now be "LC_NEW"', 'f(): may now be null', 'g.f(): may now be "LC_NEW"'];
    expect(lines.map((line) => matches('f(): may now be "LC_*"', line))).toEqual([true, false, false]);
  });
});
