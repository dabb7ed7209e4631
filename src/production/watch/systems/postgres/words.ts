/** What PostgreSQL calls its roles, epochs and positions. */
import type { Words } from '../words.ts';

const WORD = 2 ** 32;

/** `0/3000148` */
export const walPosition = (bytes: number): string =>
  [Math.floor(bytes / WORD), bytes % WORD].map((part) => part.toString(16).toUpperCase()).join('/');

export const postgresWords: Words = {
  epoch: 'timeline',
  positionName: 'LSN',
  primary: 'primary',
  standby: 'standby',
  position: walPosition,
};
