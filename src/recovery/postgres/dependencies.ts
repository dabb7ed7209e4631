/**
 * Which changes may only be applied together with others. An order of the loser's user 7 must not be attached to the winner's user 7,
 * so a conflict spreads along foreign keys. These are the facts about rows by which it does.
 */
import { type Fact, factOf } from '../implications.ts';

/** The change of this row is in conflict. */
export const inConflict = (identity: string): Fact => factOf(identity);
/** The winner will not have this row, or has another one under its key. */
export const isAbsent = (identity: string): Fact => -inConflict(identity);
/** An update that began at this row version from before the fork is in conflict. */
export const updateInConflict = (tableOid: number, tuple: number): Fact => (tableOid % 4096) * 2 ** 38 + (tuple % 2 ** 38) + 0.5;
