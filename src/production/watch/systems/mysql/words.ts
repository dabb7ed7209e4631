/** What MySQL calls its roles, epochs and positions. */
import type { Words } from '../words.ts';

export const mysqlWords: Words = { epoch: 'epoch', positionName: 'GTIDs', primary: 'source', standby: 'replica' };
