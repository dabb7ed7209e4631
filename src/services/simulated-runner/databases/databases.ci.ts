import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import fenced from '../../../../examples/locked-notes/fenced.ts';
import locked from '../../../../examples/locked-notes/program.ts';
import once from '../../../../examples/orders/once.ts';
import { byLevel } from '../../../../test/support/level.ts';
import { findBinary, systemNamed } from '../../../clusters/adapters/index.ts';
import { judgeRun, runOnSystem } from '../../../clusters/suites/index.ts';
import type { Scenario } from '../../../verdicts/scenario/index.ts';
import type { ProgramDefinition } from '../../definition/index.ts';
import { programSystem } from '../../key-value-check/index.ts';
import { simulatedProgram } from '../run/simulation.ts';
import { searchProgram } from '../search/search.ts';

describe('the same programs with real databases', () => {
  const root = mkdtempSync(join(tmpdir(), 'lightcone-databases-'));
  // PostgreSQL has a user of its own.
  chmodSync(root, 0o711);
  afterAll(() => rmSync(root, { recursive: true, force: true }));

  // On a busy machine, no query would be answered within the 300 ms of the example.
  const patient: ProgramDefinition = {
    ...once,
    env: (_self, _all, { postgres }) => ({ DATABASE_URL: postgres.url, ONCE: 'yes', TIMEOUT_MS: '30000' }),
  };
  const programs = [
    ['redis', fenced, 'locked-notes'],
    ['postgres', patient, 'orders'],
  ] as const;
  for (const [database, program, folder] of programs) {
    const absent = systemNamed(database === 'redis' ? 'redis-sentinel' : database).requires.some(
      (requirement) => findBinary(requirement) === null,
    );
    it.skipIf(absent)(`keep their promise: ${database}${absent ? ' (not tested: its server is not installed)' : ''}`, async () => {
      const system = programSystem(program, 'program.ts', new URL(`../../../../examples/${folder}/`, import.meta.url));
      const timed = system.scenarios.calm?.({ nodes: 3, durationMs: 240_000, seed: 1 }) as Scenario;
      // The run ends after these operations, however long they take.
      const calm = { ...timed, workload: { ...timed.workload, operations: byLevel({ test: 60, all: 150 }), timeoutMs: 30_000 } };
      const result = await runOnSystem(system, calm, { root, signal: new AbortController().signal, settleMs: 0 });
      const { verdict, checks } = judgeRun(result, calm, system, { rerun: '' });
      expect(verdict, JSON.stringify(checks.map(({ result }) => result.reason))).toBe('pass');
    });
  }
});

describe('notes behind a lock that expires', () => {
  const example = new URL('../../../../examples/locked-notes/program.ts', import.meta.url);
  const search = (program: ProgramDefinition, seeds: number): ReturnType<typeof searchProgram> =>
    searchProgram(simulatedProgram(program, 'program.ts', example), { firstSeed: 1, seeds, onSeed: () => true });

  it('are lost when it has two holders', async () => {
    const found = await search(locked, 10);
    expect(found.verdict).toBe('violation');
    expect(found.verdict === 'violation' && found.failure.result.violation?.invariant).toBe('linearizability');
  });

  it('stay when only the newest holder may write', async () => {
    expect((await search(fenced, byLevel({ test: 3, all: 10 }))).verdict).toBe('pass');
  });
});
