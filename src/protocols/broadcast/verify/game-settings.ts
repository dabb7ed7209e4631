/** The settings of the simulated games and of reliable broadcast, in milliseconds and plain words. */
import type { Random } from '../../../base/core/index.ts';
import { type Settings, settingsOf } from '../../../simulator/index.ts';

export interface GameSettings {
  /** The number of Byzantine players that the protocol is configured for. -1: the maximum for the number of players. */
  readonly traitors: number;
  /** The length of a round. It is more than four times the maximum delay of a message, because clocks may drift apart. */
  readonly roundMs: number;
  /** Cards of an election. */
  readonly deck: number;
  /** The time between two repetitions of a message in reliable broadcast. */
  readonly resendMs: number;
  /** 1: games with more faulty players than the protocol tolerates are checked too, to show how it fails. */
  readonly judgeAll?: number;
}

export const defaultGameSettings: GameSettings = { traitors: -1, roundMs: 400, deck: 13, resendMs: 100 };

/** @throws LC_USAGE naming a setting that these games do not have or that is no whole number */
export const gameSettings = settingsOf<GameSettings>('the game', { ...defaultGameSettings, judgeAll: 0 }, { whole: true });

export const drawGameSettings = (random: Random): Settings => ({ roundMs: random.pick([400, 600]), deck: random.pick([8, 13, 52]) });

/** The maximum number of traitors, because rounds are long and the number of paths grows quickly. */
const MOST_TRAITORS = 2;

/** m of OM(m), or f of Bracha. It needs more than three times as many players. */
export const oralTraitors = ({ traitors }: GameSettings, players: number): number =>
  traitors >= 0 ? traitors : Math.min(MOST_TRAITORS, Math.floor((players - 1) / 3));

/** m of SM(m). It needs two more players. */
export const signedTraitors = ({ traitors }: GameSettings, players: number): number =>
  traitors >= 0 ? traitors : Math.min(MOST_TRAITORS, Math.max(0, players - 2));
