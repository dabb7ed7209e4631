/** What Redis calls its roles, epochs and positions. */
import type { Words } from '../words.ts';

export const redisWords: Words = { epoch: 'promotion offset', positionName: 'offset', primary: 'primary', standby: 'replica' };
