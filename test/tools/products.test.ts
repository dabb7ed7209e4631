import { expect, it } from 'vitest';
import { figuresOf } from '../../bench/products/figures.ts';
import { judge } from '../../bench/products/judge.ts';
import type { Label, Product } from '../../bench/products/product.ts';
import { quickFigures } from '../../bench/products/quick-figures.ts';
import { quickReferenceFigures, referenceFigures } from '../../bench/products/reference-figures.ts';
import { type Score, scoreOf } from '../../bench/products/score.ts';

const real = (...names: [string, ...string[]]): Label => ({ names, verdict: 'real', reason: '', table: 't', causes: [] });
const labels = [real('race:a+a:t', 'race:a+a:u'), real('race:b+b:t')];
const product: Product = { name: 'shop', packages: { registry: 'npm', names: [] }, labels };

function scoreWith(secondsUntil: Record<string, number>, left: readonly string[] = []): Score {
  const findings = Object.keys(secondsUntil).map((name) => ({ name, summary: '' }));
  const report = { verdict: findings.length > 0 ? 'violation' : 'unknown', findings, left };
  return scoreOf(product, [{ options: ['--time', '10m'], wallSeconds: 200, cpuSeconds: 1, secondsUntil, report }]);
}

const all = scoreWith({ 'race:a+a:t': 20, 'race:b+b:t': 60, 'race:a+a:u': 150 });
const some = scoreWith({ 'race:a+a:u': 30, 'race:c+c:t': 40 }, ['1 of 3 pairs']);

it.each([
  ['a race counts at its first sighting, and a missed race with the time limit', all, some, [0.1, 0, 0]],
  ['a lost race and an unlabelled finding count against their bars', some, all, [10, 1, 1]],
  ['a search that ran out of time without a finding counts with the time limit', all, scoreWith({}, ['all pairs']), [0.1, 0, 0]],
  ['a search whose recording did not replay meets no bar', all, scoreWith({}), [null, null, null]],
  ['a search without a report meets no bar', all, scoreOf(product, [null]), [null, null, null]],
])('beside the reference, %s', (_, ours, theirs, values) => {
  const figures = referenceFigures([{ ours, theirs }], true).filter(({ bar }) => bar !== undefined);
  expect(figures).toMatchObject(values.map((value) => ({ value, note: expect.stringContaining('from saved reports') })));
});

it('a quick search that was stopped has not ended, and waiting needs samples', () => {
  expect(quickFigures([all, some]).map(({ value }) => value)).toEqual([75, 50, 0]);
  const waiting = figuresOf('whole', 'build', [all, some]).filter(({ metric }) => metric.endsWith('pure waiting'));
  expect(waiting.map(({ value, bar }) => `${value} ${bar}`)).toEqual(['null <= 0.1', 'null <= 0.1']);
});

it('a later label judges its finding, but no search has to find that race', () => {
  const later = { ...real('race:c+c:t'), isLater: true } as const;
  const extended = { ...product, labels: [...labels, later] };
  expect(scoreOf(extended, all.results)).toMatchObject({ known: labels, missed: [] });
  expect(scoreOf(extended, some.results).judgements.map(({ label }) => label)).toEqual([labels[0], later]);
});

it.each([
  [['harmful'], true],
  [['first', 'harmful'], false],
  [[], false],
])('a cause within one statement is right with the roles %j: %s', (roles, isRight) => {
  const causes = [{ harmful: { verb: 'UPDATE', table: 't' } }] as const;
  const finding = { name: 'race:a+a:t', summary: '', cause: { statements: roles.map((role) => ({ role, text: 'UPDATE t SET n = 1' })) } };
  expect(judge(finding, [{ names: [finding.name], verdict: 'real', reason: '', table: 't', causes }]).hasRightCause).toBe(isRight);
});

it('a quick search is compared by its whole time, and by the time until its last known race', () => {
  const figures = quickReferenceFigures([{ ours: scoreWith({ 'race:a+a:t': 15, 'race:b+b:t': 5 }), theirs: all }], false);
  expect(figures.filter(({ bar }) => bar !== undefined).map(({ value }) => value)).toEqual([1, 0.25]);
});
