import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Simulation } from '../../bench/command/simulate.ts';
import { buggy, correct } from '../../bench/zoo/catalog.ts';
import { figuresOf } from '../../bench/zoo/figures.ts';
import { rowOf } from '../../bench/zoo/rows.ts';
import { root } from '../../tools/modules.ts';

describe('the benchmark zoo', () => {
  const passed: Simulation = { verdict: 'pass', seeds: 1, message: '', findings: [], review: [], wasInterrupted: false, cpuSeconds: 1 };
  const race = { name: 'race:topUp+topUp:wallets', kind: 'race', summary: '', details: [] };
  const failed = (changes = {}): Simulation => ({ ...passed, verdict: 'violation', findings: [{ ...race, ...changes }] });

  function percentages(ofBuggy: Simulation | undefined, ofCorrect: Simulation | undefined): object {
    const service = { name: 'wallet', databases: [], summary: '' };
    const [found, falseAlarms] = figuresOf([
      { service: { ...service, reason: /wallets/ }, result: ofBuggy },
      { service, result: ofCorrect },
    ]);
    return { found: found?.value, falseAlarms: falseAlarms?.value };
  }

  it.each([['buggy', buggy] as const, ['correct', correct] as const])('lists each service of the folder %s', (folder, services) => {
    expect(services.map(({ name }) => name).sort()).toEqual(readdirSync(join(root, 'bench', 'zoo', folder)).sort());
    for (const label of services.flatMap(({ reason, cause }) => [reason, cause])) expect(label !== undefined).toBe(folder === 'buggy');
  });

  it('counts a bug only if a finding other than a crash matches its reason', () => {
    expect(percentages(failed(), passed)).toEqual({ found: 100, falseAlarms: 0 });
    for (const result of [failed({ name: 'race:topUp+topUp:log' }), failed({ kind: 'crash' }), passed, undefined])
      expect(percentages(result, passed)).toEqual({ found: 0, falseAlarms: 0 });
  });

  it.each([
    ['UPDATE wallets SET balance_cents = 5', 100, /wallets`$/],
    ['INSERT INTO top_ups', 0, /WRONG CAUSE: `lost update; first: SELECT . FROM wallets; harmful: INSERT INTO top_ups`$/],
    [undefined, 0, /harmful: none`$/],
  ])('counts a cause only with the labelled statements: %s', (text, value, note) => {
    const statements = [{ role: 'first', text: 'SELECT * FROM wallets' }, ...(text ? [{ role: 'harmful', text }] : [])];
    const result = failed({ cause: { kind: 'lost update', statements } });
    expect(figuresOf(buggy.slice(0, 1).map((service) => ({ service, result }))).slice(-2)).toMatchObject([
      { metric: 'causes with the right statements', value },
      { note: expect.stringMatching(note) },
    ]);
  });

  it('averages the lines to review over the correct services', () => {
    const rows = [['a', 'b', 'c'], []].map((review) => ({
      service: { name: 'wallet', databases: [], summary: '' },
      result: { ...passed, review },
    }));
    expect(figuresOf(rows)[2]).toMatchObject({ value: 1.5, bar: '<= 1' });
  });

  it('counts a correct service without a pass as a false alarm', () => {
    for (const result of [failed(), { ...passed, verdict: 'unknown' as const }, undefined])
      expect(percentages(failed(), result)).toEqual({ found: 100, falseAlarms: 100 });
  });

  it('stops at a missing server, instead of counting a miss or a false alarm', () => {
    const service = { name: 'wallet', databases: [], summary: '' };
    const unknown = (message: string): Simulation => ({ ...passed, verdict: 'unknown', message });
    const missing = unknown('{ "error": { "code": "LC_ENVIRONMENT", "message": "mongod is not installed" } }');
    expect(() => rowOf(service, missing)).toThrow(/wallet cannot run on this machine, .*mongod is not installed/);
    expect(rowOf(service, unknown('the time ran out')).result?.verdict).toBe('unknown');
  });
});
