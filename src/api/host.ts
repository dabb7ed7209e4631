/** The entry point `lightcone/host`. */
export { engineKeys, JournalFile, SystemClock } from '../host/index.ts';
