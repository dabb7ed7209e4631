/** What etcd calls its roles, epochs and positions. */
import type { Words } from '../words.ts';

export const etcdWords: Words = { epoch: 'term', positionName: 'applied index', primary: 'leader', standby: 'follower' };
