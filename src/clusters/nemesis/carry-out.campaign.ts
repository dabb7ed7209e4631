/** How punctually faults begin and end. It needs idle cores. */
import { afterAll, expect, it } from 'vitest';
import { ownFolder } from '../../../test/support/command-line.ts';
import type { Fault } from '../../verdicts/scenario/index.ts';
import { type CarriedOut, carryOut } from './carry-out.ts';
import { managedProcesses } from './managed-processes.ts';
import { proxyLinks } from './proxy-links.ts';

const directory = ownFolder('punctual');
const links = await proxyLinks();
afterAll(() => links.close());

/** The start and the end of a fault, in a run whose leader is elected after `electedMs`. */
async function changesOf(fault: Fault, durationMs: number, electedMs = 0): Promise<CarriedOut[]> {
  const start = performance.now();
  const nowMs = () => performance.now() - start;
  const changes: CarriedOut[] = [];
  await carryOut({
    faults: [fault],
    nodes: ['n1', 'n2', 'n3', 'n4', 'n5'],
    links,
    processes: managedProcesses({ directory }),
    system: { async startNode() {}, async wipe() {} },
    leader: () => (nowMs() >= electedMs ? 'n2' : null),
    clock: { nowMs },
    durationMs,
    record: ({ detail }) => changes.push((detail as unknown as { carriedOut: CarriedOut }).carriedOut),
    logFile: `${directory}/nemesis.log`,
  });
  return changes;
}

it.each<Fault>([
  { fault: 'partition', shape: 'groups', groups: [['n1', 'minority']], atMs: 0 },
  { fault: 'partition', shape: 'one-way', from: ['leader'], to: ['all'], atMs: 0 },
  { fault: 'partition', shape: 'bridge', bridge: 'n3', atMs: 0 },
  { fault: 'partition', shape: 'ring', atMs: 0 },
  { fault: 'partition', shape: 'isolate', node: 'leader', atMs: 0 },
])('a partition of the shape $shape is in force within 500 ms', async (fault) => {
  const [start] = await changesOf(fault, 600);
  expect(start?.inForceMs).toBeLessThan(500);
});

it('a fault that waited for an election keeps its duration', async () => {
  const [start, end] = await changesOf({ fault: 'partition', shape: 'isolate', node: 'leader', atMs: 0, forMs: 300 }, 2000, 400);
  expect(Number(end?.beganMs) - Number(start?.beganMs)).toBeGreaterThanOrEqual(250);
  expect(end?.beganMs).toBeLessThan(1400);
});
