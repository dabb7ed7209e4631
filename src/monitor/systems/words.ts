/** What each system calls its roles, epochs and positions. */

/** A system's names for its roles and epochs. */
export interface Words {
  readonly epoch: string;
  readonly primary: string;
  readonly standby: string;
  /** The plural of `standby`, if it is not formed with an s. */
  readonly standbys?: string;
  /** True if the system has no leader. The servers are then checked for seeing the same cluster. */
  readonly leaderless?: true;
  /** What it calls a position: `LSN`. The default is `position`. */
  readonly positionName?: string;
  /** Writes a position as the system does. The default is a decimal number. */
  readonly position?: (position: number) => string;
}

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
/** For a service of one's own. */
export const usualWords: Words = { epoch: 'epoch', primary: 'leader', standby: 'follower' };
export const rabbitmqWords: Words = { epoch: 'epoch', primary: 'leader', standby: 'node', leaderless: true };
export const redisWords: Words = { epoch: 'promotion offset', positionName: 'offset', primary: 'primary', standby: 'replica' };
export const etcdWords: Words = { epoch: 'term', positionName: 'applied index', primary: 'leader', standby: 'follower' };
export const mysqlWords: Words = { epoch: 'epoch', positionName: 'GTIDs', primary: 'source', standby: 'replica' };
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

/** `a, b and c` */
export const listed = (parts: readonly string[]): string =>
  parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`;
