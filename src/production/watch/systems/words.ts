/** What a system calls its roles, epochs and positions. Each system's own words are in its folder. */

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

/** For a service of one's own. */
export const usualWords: Words = { epoch: 'epoch', primary: 'leader', standby: 'follower' };

/** `a, b and c` */
export const listed = (parts: readonly string[]): string =>
  parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`;
