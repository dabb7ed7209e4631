/** What MongoDB calls its roles, epochs and positions. */
import type { Words } from '../words.ts';

/** The time of an entry in MongoDB's oplog. */
export const oplogTime = (seconds: number): string => (seconds === 0 ? '' : new Date(1000 * seconds).toISOString().replace('.000', ''));
export const mongodbWords: Words = {
  epoch: 'term',
  positionName: 'optime',
  primary: 'primary',
  standby: 'secondary',
  standbys: 'secondaries',
  position: oplogTime,
};
