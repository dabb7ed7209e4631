import { expect, it } from 'vitest';
import { type FaultRecord, readTrace } from '../trace/index.ts';
import { reportFaults } from './html-faults.ts';

const spans = (faults: readonly FaultRecord[]) =>
  reportFaults(faults, [], ({ seq }) => seq).map(({ fault, from, to }) => [fault, from, to]);

it('a fault on a real system ends with its end record, although each record has its own measurements', () => {
  const record = (seq: number, phase: 'start' | 'end', fault: string, node: string): FaultRecord => ({
    type: 'fault',
    seq,
    phase,
    fault,
    detail: { fault, node, atMs: 0, carriedOut: { beganMs: seq } },
  });
  const faults = [
    record(1, 'start', 'kill', 'n1'),
    record(2, 'start', 'kill', 'n2'),
    record(3, 'end', 'kill', 'n2'),
    record(4, 'start', 'action', 'n3'),
  ];
  expect(spans(faults)).toEqual([
    ['kill', 1, null],
    ['kill', 2, 3],
    ['action', 4, 4],
  ]);
});

it("a fault of Jepsen's nemesis ends with the operation that undoes it", () => {
  const lines = ['start', 'start-partition', 'pause', 'resume', 'stop-partition', 'stop', 'kill', 'start', 'start'].map((f) =>
    `{:process :nemesis, :type :info, :f :${f}, :value "${f}"}\n`.repeat(2),
  );
  expect(spans(readTrace(lines.join(''), { source: 'in' }).faults)).toEqual([
    ['start', 1, 11],
    ['start-partition', 3, 9],
    ['pause', 5, 7],
    ['kill', 13, 15],
    ['start', 17, 17],
  ]);
});
