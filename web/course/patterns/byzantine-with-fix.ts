/** The whole exercise of the pattern `byzantine`, whose fix needs PBFT. */
import { byzantine } from '../../../src/protocols/case-studies/index.ts';
import pbft from '../../lab/protocols/pbft.ts';
import { exerciseOf, inPlayground } from '../cases/study-lesson.ts';
import type { Exercise } from '../model/lesson.ts';
import lyingRaft from './lying-raft.ts';

export const exercise = (): Exercise => exerciseOf(byzantine(), inPlayground(lyingRaft, pbft));
