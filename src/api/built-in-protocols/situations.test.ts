import { describe, expect, test } from 'vitest';
import { commitSubject } from '../../protocols/commit/verify/index.ts';
import { paxosSubject } from '../../protocols/paxos/verify/index.ts';
import { pbftSubject } from '../../protocols/pbft/verify/index.ts';
import { raftSubject } from '../../protocols/raft/verify/index.ts';
import { tendermintSubject } from '../../protocols/tendermint/verify/index.ts';
import type { Plan, Subject } from '../../simulator/index.ts';
import { drawPlan, type SwarmOptions } from '../../simulator/index.ts';

const SEEDS = 120;

const plans = (subject: Subject, options?: SwarmOptions): Plan[] =>
  Array.from({ length: SEEDS }, (_, i) => drawPlan(subject, i + 1, options));

/** One cut after another, with nothing else and no pause in between. */
const rotates = ({ faults, durationMs }: Plan): boolean => {
  const cuts = faults.filter(({ fault }) => fault !== 'adversary');
  const ends = cuts.every(
    (cut, i) => cut.fault === 'partition' && cut.atMs + (cut.forMs ?? 0) === (cuts[i + 1]?.atMs ?? cut.atMs + (cut.forMs ?? 0)),
  );
  return ends && cuts.length > 2 && (cuts.at(-1)?.atMs ?? 0) < durationMs;
};

describe('some seeds are put into situations that chance hardly makes', () => {
  test.each([raftSubject(), paxosSubject(), pbftSubject(), tendermintSubject()].map((subject) => [subject.name, subject] as const))(
    '%s is in all of them',
    (_name, subject) => {
      const drawn = plans(subject);
      const some = {
        'minorities rotate': drawn.filter(rotates).length,
        'reads ask for what their client has seen': drawn.filter(({ workload }) => (workload.monotonicPpm ?? 0) > 0).length,
        'fewer sessions than clients': drawn.filter(({ settings, clients }) => (settings.maxSessions as number) < clients).length,
        'a busy disk': drawn.filter(
          ({ workload, disk }) => workload.thinkMaxUs === 2000 && workload.thinkMinUs === 0 && disk.syncMinUs === 2000,
        ).length,
      };
      for (const [situation, count] of Object.entries(some)) expect([situation, count > 3 && count < SEEDS / 3]).toEqual([situation, true]);
    },
  );

  test.each([raftSubject(), paxosSubject(), pbftSubject()].map((subject) => [subject.name, subject] as const))(
    '%s: while minorities rotate, members or their keys change in some runs, and in others they stay',
    (_name, subject) => {
      const asked = plans(subject).filter(rotates);
      const changing = asked.filter(({ workload }) => workload.adminPpm > 0).length;
      expect([changing > 0, changing < asked.length]).toEqual([true, true]);
    },
  );

  test('a protocol without a table of sessions is not given one', () => {
    expect(plans(commitSubject()).filter(({ settings }) => 'maxSessions' in settings)).toEqual([]);
  });

  test('they bring no faults and no servers that were not asked for', () => {
    expect(plans(raftSubject(), { faults: [] }).flatMap(({ faults }) => faults)).toEqual([]);
    expect(new Set(plans(raftSubject(), { nodes: 3 }).map(({ nodes }) => nodes))).toEqual(new Set([3]));
    const kills = plans(raftSubject(), { faults: ['kill'] }).flatMap(({ faults }) => faults.map(({ fault }) => fault));
    expect(new Set(kills)).toEqual(new Set(['kill']));
  });
});
