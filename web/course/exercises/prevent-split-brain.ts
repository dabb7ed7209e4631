/** Choose the quorums and rules of a failover on five nodes. A design must be safe in every split, and keep the larger side writing. */
import type { NodeId } from '../../../src/base/core/index.ts';
import { partition } from '../../../src/protocols/case-studies/index.ts';
import type { Settings } from '../../../src/simulator/index.ts';
import type { Fault } from '../../../src/verdicts/scenario/index.ts';
import { during, split } from '../../lab/model/story.ts';
import { contradictionOf } from '../../shared/caption.ts';
import failover from '../cases/failover.ts';
import { operationOf, runClip } from '../model/runs.ts';
import { type Check, defineExercise } from './design-exercise.ts';

interface Trial {
  readonly name: string;
  readonly story: string;
  readonly faults: readonly Fault[];
  /** Time, node and name of each sign-up. The last is on the side with a majority, and must get an answer. */
  readonly signUps: readonly (readonly [atMs: number, node: NodeId, name: string])[];
  readonly endMs: number;
}

const CUT_MS = 400;
const LASTING_MS = 4000;
const cutOff = (group: readonly NodeId[], atMs = CUT_MS, forMs = LASTING_MS): readonly Fault[] => during(atMs, forMs, split(group, 5));
const bothSides = [
  [2200, 1, 'ada'],
  [2300, 3, 'ada'],
] as const;

const trials: readonly Trial[] = [
  {
    name: 'Split 2-3',
    story: 'n1 keeps one standby, and both sides are asked for the same name.',
    faults: cutOff([1, 2]),
    signUps: bothSides,
    endMs: 3400,
  },
  {
    name: 'Split 1-4',
    story: 'n1 is alone, and both sides are asked for the same name.',
    faults: cutOff([1]),
    signUps: bothSides,
    endMs: 3400,
  },
  {
    name: 'Split 1-1-3',
    story: 'n1 and n2 are each alone, and all three sides are asked for the same name.',
    faults: partition([[1], [2], [3, 4, 5]], CUT_MS, LASTING_MS),
    signUps: [[2100, 2, 'ada'], ...bothSides],
    endMs: 3400,
  },
  {
    name: 'Two standbys rejoin',
    story: 'n4 and n5 are cut off while the others take a write, and then come back.',
    faults: cutOff([4, 5], CUT_MS, 2600),
    signUps: [[2000, 1, 'ada']],
    endMs: 6000,
  },
  {
    name: 'The old primary rejoins',
    story: 'n2 misses a write. Then n1 is cut off, n2 stands for election, and n1 comes back.',
    faults: [...cutOff([2], CUT_MS, 400), ...cutOff([1], 800, 2600)],
    signUps: [
      [450, 1, 'ada'],
      [2300, 3, 'bob'],
    ],
    endMs: 4500,
  },
];

function check({ name, story, faults, signUps, endMs }: Trial, settings: Settings): Check {
  const operations = signUps.map(([atMs, node, key]) => ({ atMs, node: `n${node}`, f: 'add', key }));
  const clip = runClip(failover, { settings, faults, operations, durationMs: endMs + 1 }, { selected: 1, pauseMs: CUT_MS + 200, endMs });
  const [violation] = clip.run.recording.violations;
  const write = operationOf(clip, -1);
  const told = (fault: string | null, outcome: string): Check => ({ name, fault, sentence: `${story} ${outcome}`, shows: clip });
  if (violation !== undefined) return told('Unsafe', `==${contradictionOf(violation, clip.run.recording).slice(0, -1)}==.`);
  if (write.outcome !== 'ok')
    return told('Unavailable', `Nothing breaks, but the write at n${write.node} gets ==no answer==, although a majority is with it.`);
  return told(null, `The larger side confirms its write in ==${write.took}==, and no confirmed write is lost or repeated.`);
}

const counts = [1, 2, 3, 4, 5] as const;

export default defineExercise({
  brief: [
    'Five servers hand out unique user names. n1 is the primary, and a standby that hears nothing from it asks for votes.',
    'Whatever the split, no name may be given out twice or lost. And a side with three servers must go on taking writes.',
  ],
  knobs: {
    votes: { label: 'Votes to promote a standby', choices: counts, initial: 2 },
    copies: { label: 'Copies before a write is confirmed', choices: counts },
    data: { label: 'A new primary starts from', choices: ['its own data', 'the newest voter’s'] },
    rejoin: { label: 'If two primaries meet', choices: ['the original stays', 'the newer stays'] },
  },
  grade({ votes, copies, data, rejoin }) {
    const settings = { votes, copies, newestData: data !== 'its own data', failBack: rejoin === 'the original stays' };
    return trials.map((trial) => check(trial, settings)) as [Check, ...Check[]];
  },
  moral:
    'Votes and copies must add up to more than five, so that every election meets every write. Neither may exceed three, or the larger side stops. ' +
    'The two rules then carry each write into the next epoch. You have rebuilt the core of Viewstamped Replication. ' +
    'Raft gets there differently: a voter refuses a candidate whose log is behind its own, so no entry ever has to be copied to a leader.',
});
