/** Runs a plan and keeps it as a recording, for the lab and for reports. */
import { type Recording, RecordingBuilder } from '../../verdicts/report/index.ts';
import { descriptions } from '../definition/descriptions.ts';
import type { Subject } from '../definition/subject.ts';
import type { Plan } from '../plans/plan.ts';
import { Recorder } from './recorder.ts';
import { type JudgedRun, type RunOptions, simulate } from './simulate.ts';

export interface RecordedRun {
  readonly recording: Recording;
  /** The same result, with the same hash, as without a recording. */
  readonly result: JudgedRun;
}

export function recordRun(subject: Subject, plan: Plan, options: Omit<RunOptions, 'observer'> = {}): RecordedRun {
  const builder = new RecordingBuilder();
  const observer = new Recorder(subject, plan, (record) => builder.add(record), { descriptions });
  const result = simulate(subject, plan, { ...options, observer });
  return { recording: builder.build(result.timeUs), result };
}
