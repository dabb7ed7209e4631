import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { allProgramFaults } from '../../definition/index.ts';
import { mixed, turnOfSeed } from './cycle.ts';
import { definitionOf, drawFault, effectOf, effects, isIncident, isPossible, kinds } from './kinds.ts';

const members = ['postgres-1', 'postgres-2'];
const targets = {
  services: ['api-1', 'api-2'],
  databases: members,
  realDatabases: members,
  hosts: ['pay.example'],
  clusters: [{ database: 'postgres', members, sentinels: [], synchronous: 0 }],
} as const;
const readPage = (name: string) => readFileSync(new URL(`../../../../docs/reference/${name}.md`, import.meta.url), 'utf8');

it('no two kinds have an effect of the same name', () => {
  expect(Object.values(kinds).flatMap((kind) => Object.keys(kind.effects))).toEqual([...effects.keys()]);
});

it.each(allProgramFaults)('the reference has a row for %s, and some seed can have it', (kind) => {
  const firstCells = (readPage('service-faults') + readPage('database-replicas')).match(/^\|[^|]*/gm)?.join();
  expect(firstCells).toContain(`\`${kind}\``);
  const isInTheme = turnOfSeed(1, [kind], targets).faults !== null;
  expect(isInTheme || definitionOf(kind).addToSeed !== undefined).toBe(true);
});

it.each(allProgramFaults.filter((kind) => definitionOf(kind).draw !== null))('%s draws its own effects, on their nodes', (kind) => {
  for (let seed = 1; seed <= 50; seed++) {
    const fault = { ...drawFault(new Random(seed, 'test'), [kind], targets).action, atMs: 0 };
    if (!isIncident(fault)) expect([kind, 'action'], `seed ${seed}`).toContain(fault.fault);
    else expect([effectOf(fault).kind, effectOf(fault).nodes(targets).includes(fault.node)], `seed ${seed}`).toEqual([kind, true]);
  }
});

it('the words of an effect use only known placeholders', () => {
  expect(
    [...effects.values()].filter(({ words }) => /[{}]/.test(words.replace(/{(node|database|connections|skew|edge|date|inMs)}/g, ''))),
  ).toEqual([]);
});

it('a kind that programs do not support is never possible', () => {
  expect(isPossible('clock-jump', targets)).toBe(false);
});

it('each theme of the table has a seed before any has a second, and its share of each cycle', () => {
  const ofKinds = Object.values(kinds).map(({ theme }) => theme);
  const themes = [...new Set([...ofKinds, ...[...effects.values()].map(({ aim }) => aim?.theme), mixed])].flatMap((theme) => theme ?? []);
  const length = themes.reduce((sum, { share }) => sum + share, 0);
  const turns = Array.from({ length: 2 * length }, (_, i) => turnOfSeed(i + 1, allProgramFaults, targets));
  expect(new Set(turns.slice(0, themes.length).map(({ faults }) => faults?.theme)).size).toBe(themes.length);
  for (const theme of themes)
    expect(turns.filter(({ faults }) => faults?.theme === theme).map(({ turn }) => turn)).toEqual([...Array(2 * theme.share).keys()]);
});
