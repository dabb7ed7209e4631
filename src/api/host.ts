/** The entry point `lightcone/host`. */
export { engineKeys, JournalFile, SystemClock } from '../libraries/real-time-host/index.ts';
