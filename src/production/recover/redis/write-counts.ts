/** Lets `reapply.resp`, which cannot read the backlog, find out from the statistics whether the winner has written since the save. */
import type { Word } from './commands.ts';
import { Link } from './link.ts';
import type { Server } from './server.ts';

/** The check holds for one run of the file, even if that is interrupted. */
const VALID_MS = 60_000;

const SUMMARIZE = `local info = redis.call('INFO', 'all')
local calls, parts = {}, { info:match('run_id:(%w+)') }
for name, count in info:gmatch('cmdstat_([^:]+):calls=(%d+)') do calls[name:lower()] = count end
for name in ARGV[1]:gmatch('%S+') do parts[#parts + 1] = calls[name] or 0 end
for _, name in ipairs({ 'expired_keys', 'expired_subkeys', 'expired_fields', 'evicted_keys', 'cmdstat_config|resetstat' }) do
  parts[#parts + 1] = info:match(name .. ':(%S+)') or 0
end
local summary = redis.sha1hex(table.concat(parts, ' '))
`;
const CHECK = `${SUMMARIZE}redis.call('SELECT', 0)
if summary == ARGV[2] then return redis.call('SET', ARGV[3], 1, 'PX', ${VALID_MS}) end
return redis.call('UNLINK', ARGV[3])`;

export interface WriteCounts {
  readonly commands: string;
  readonly summary: string;
}

/** Null: this user cannot read the statistics. */
export async function readWriteCounts(winner: Server): Promise<WriteCounts | null> {
  const commands = (await winner.writeCommands())?.join(' ');
  if (commands === undefined) return null;
  const [summary] = await Link.use(winner, (link) => link.send([['EVAL', `${SUMMARIZE}return summary`, 0, commands]]));
  return Buffer.isBuffer(summary) ? { commands, summary: String(summary) } : null;
}

/** The command that sets `key` in database 0 if nothing was written since `readWriteCounts`. */
export const checkWriteCounts = ({ commands, summary }: WriteCounts, key: string): readonly Word[] => [
  'EVAL',
  CHECK,
  0,
  commands,
  summary,
  key,
];
