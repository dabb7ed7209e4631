/** A restore follows the newest timeline of its archive (findNewestTimeLine in timeline.c), even if a recovery has discarded that timeline. */
import { dirname } from 'node:path/posix';
import type { Side } from '../situation.ts';
import { hex8 } from './copy/wal-check.ts';
import type { Server } from './server.ts';
import { archivePathsOf } from './wal/wal-archive.ts';

const HAS_ARCHIVE = `current_setting('archive_mode') <> 'off' OR current_setting('restore_command') <> ''
  OR EXISTS (SELECT FROM pg_stat_replication WHERE application_name ~ 'receive_?wal|wal-g')`;

function remedyFor(timeline: number, winner: string, winnerTimeline: number): string {
  if (timeline === winnerTimeline) return `the files of both sides have the same names, so give ${winner} a new, empty archive`;
  if (timeline < winnerTimeline)
    return `check that ${winner} writes to this archive too, and that ${hex8(winnerTimeline)}.history is there`;
  const discarded = Array.from({ length: timeline - winnerTimeline }, (_, i) => hex8(winnerTimeline + 1 + i));
  return `move ${discarded.map((name) => `${name}.history and all other files ${name}*`).join(', ')} out of the archive (or begin a new archive), and out of that server's pg_wal. Until then, restore with recovery_target_timeline = '${winnerTimeline}'`;
}

/** `server` belongs to the side `loser`. Returns null if it has no archive. */
export async function archiveAdvice(server: Server, loser: Side, winner: Side): Promise<string | null> {
  if (!(await server.holds(HAS_ARCHIVE))) return null;
  const folders = [...new Set((await server.use(archivePathsOf)).map(dirname))].join(', ') || "your backup tool's repository";
  const remedy = remedyFor(loser.epoch ?? 1, winner.node, winner.epoch ?? 1);
  return `a restore from the WAL archive of ${server.node} (${folders}) may follow the discarded history. After the recovery, ${remedy}. Then take a base backup of ${winner.node}, and use no backup that was taken of ${server.node} since the fork`;
}
