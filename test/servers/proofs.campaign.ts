/** Every row of the table of proofs once, on real servers: anomalies are found, controls stay clean and their danger was there. */
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { doctor, systemNamed } from '../../src/clusters/adapters/index.ts';
import { isContinuous } from '../../tools/continuous.ts';
import { nameOf, type ProofRow, rows } from '../../tools/proofs/rows.ts';
import { runRow } from '../../tools/proofs/run-row.ts';

/** More at a time would take each other's processors: elections without any fault. */
const AT_ONCE = 2;
/**
 * Anomalies are races, and so is whether a fault meets anybody: each row has these seeds to show what it is to show. A
 * control that is violated has no second chance.
 */
const SEEDS = [101, 102, 103];

const folder = mkdtempSync(join(tmpdir(), 'lightcone-proofs-'));
// PostgreSQL's user must get through.
chmodSync(folder, 0o711);
/** What a surprise left behind is kept: it may be a bug of the server's, seen once. */
let surprised = false;
afterAll(() => {
  if (!surprised) rmSync(folder, { recursive: true, force: true });
});

let running = 0;
const waiting: (() => void)[] = [];
async function inTurn<T>(work: () => Promise<T>): Promise<T> {
  if (running >= AT_ONCE) await new Promise<void>((resolve) => waiting.push(resolve));
  else running++;
  try {
    return await work();
  } finally {
    const next = waiting.shift();
    if (next === undefined) running--;
    else next();
  }
}

const isAbsent = (system: string): boolean => (doctor([systemNamed(system)])[0]?.missing.length ?? 0) > 0 && !isContinuous(process.env);

const expected = ({ expect: wanted }: ProofRow): readonly string[] => (wanted === 'sometimes' ? ['pass', 'violation'] : [wanted]);

it('an anomaly is reported in figures', async ({ skip }) => {
  if (isAbsent('etcd')) skip('etcd is not installed');
  const row = rows.find((one) => nameOf(one) === 'etcd stale-reads') as ProofRow;
  const { run } = await runRow({ ...row, seconds: 6 }, 1, folder);
  expect(run).toMatchObject({ verdict: 'violation', stale: expect.any(Number) });
  expect(run.acknowledged).toBeGreaterThan(50);
});

describe('proofs and controls', () => {
  for (const row of rows) {
    const absent = isAbsent(row.system);
    it.skipIf(absent).concurrent(`${nameOf(row)}: ${row.expect}${absent ? ' (not tested: its server is not installed)' : ''}`, async () => {
      const said: string[] = [];
      for (const seed of SEEDS) {
        const { run, directory } = await inTurn(() => runRow(row, seed, folder));
        if (expected(row).includes(run.verdict)) return;
        said.push(`seed ${seed}: ${run.verdict}: ${run.said ?? ''} ${directory ?? ''}`);
        if (run.verdict === 'violation') break;
      }
      surprised = true;
      expect.fail(said.join('\n'));
    });
  }
});
