export { crc32 } from './checksum.ts';
export { engineKeys } from './engine-keys.ts';
export { type Files, isDiskFull, type OpenFile, readWholeFile, systemFiles } from './files.ts';
export { JournalFile } from './journal-file.ts';
export type { RecordPlace } from './log-recovery.ts';
export { damagedFile } from './log-segment.ts';
export { SegmentedLog } from './segmented-log.ts';
export { SystemClock } from './system-clock.ts';
