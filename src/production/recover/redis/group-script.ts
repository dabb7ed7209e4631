/**
 * Puts a small group back in one script, for `reapply` and for the file that `redis-cli --pipe` reads. Redis takes nothing back after
 * an error, so the values are first restored under temporary keys. The script also sets the group's bits in a marker, and a group
 * with such a bit is never put back again.
 */
import { hash } from 'node:crypto';
import type { FileWriter } from '../saved-files.ts';
import { encoded, type Word } from './commands.ts';
import { actionOf, GroupReader, needsBacklog, type SavedGroup } from './group-file.ts';
import { costOf, DEADLINE_TOLERANCE_MS, SCRIPT_BUDGET, STATE_FUNCTIONS, STILL_SMALL_BYTES } from './key-state.ts';
import { CHANGED, MAY_REVIVE, NEEDS_HELD_ID, NOT_RESTORED } from './reasons.ts';
import { checkWriteCounts, type WriteCounts } from './write-counts.ts';

export const SKIPPED = 'ERR skipped, because ';
const NO_WRITES = ':no-writes';
/** While a client waits, the server collects all that it has sent in one buffer. */
const LARGEST_FILE = 64 << 20;

/** In database 0. */
export const markerOf = (id: string): string => `lightcone:reapplied:${id}`;

/** The arguments are the marker, the group's bits, the mode, the groups that it needs, and nine for each key. */
export const SCRIPT = `${STATE_FUNCTIONS}local marker, bits = ARGV[1], ARGV[2]
redis.call('SELECT', 0)
for bit in bits:gmatch('%d+') do
  if redis.call('GETBIT', marker, bit) == 1 then return redis.status_reply('earlier') end
end
local function skipped(reason, key)
  return redis.error_reply('${SKIPPED}' .. reason .. string.format('%q', key.name:sub(1, 200)):gsub('%c', ' '))
end
local keys = {}
for at = 5, #ARGV, 9 do
  local key = { database = ARGV[at], name = ARGV[at + 1], action = ARGV[at + 6], deadline = ARGV[at + 7], value = ARGV[at + 8] }
  local earlier, deadline = tonumber(ARGV[at + 5]), tonumber(key.deadline)
  if deadline > 0 and deadline <= now then key.action = 'delete' end
  redis.call('SELECT', key.database)
  local kind, length = shapeOf(key.name)
  local isSame = kind == ARGV[at + 2] and length == tonumber(ARGV[at + 3]) and math.abs(deadlineOf(key.name) - earlier) <= ${DEADLINE_TOLERANCE_MS}
    and bytesOf(key.name, length) <= ${STILL_SMALL_BYTES} and digestOf(key.name, kind) == ARGV[at + 4]
  if not isSame then return skipped('${CHANGED}: ', key) end
  key.staged = marker .. ':staged:' .. at
  if key.action ~= 'keep' then keys[#keys + 1] = key end
end
redis.call('SELECT', 0)
for needed in ARGV[4]:gmatch('%d+') do
  if redis.call('GETBIT', marker, needed) == 0 then return redis.error_reply('${SKIPPED}${NEEDS_HELD_ID}') end
end
if ARGV[3] == 'apply-if-no-writes' and redis.call('EXISTS', marker .. '${NO_WRITES}') == 0 then
  return redis.error_reply('${SKIPPED}${MAY_REVIVE}: use lightcone recover reapply, which reads its backlog')
end
if ARGV[3] == 'check' then return redis.status_reply('applied') end
local function failed(reply) return type(reply) == 'table' and reply.err end
local function giveUp(reply)
  for _, key in ipairs(keys) do
    redis.call('SELECT', key.database)
    redis.call('UNLINK', key.staged)
  end
  return reply
end
for _, key in ipairs(keys) do
  if redis.acl_check_cmd and not (redis.acl_check_cmd('UNLINK', key.name, key.staged) and redis.acl_check_cmd('RENAME', key.staged, key.name)) then
    return redis.error_reply('NOPERM this user may not run UNLINK and RENAME on every key')
  end
end
for _, key in ipairs(keys) do
  if key.action == 'set' then
    redis.call('SELECT', key.database)
    local reply = redis.pcall('RESTORE', key.staged, key.deadline, key.value, 'REPLACE', 'ABSTTL')
    if failed(reply) and (reply.err:find('payload') or reply.err:find('Bad data')) then reply = skipped('${NOT_RESTORED} ', key) end
    if failed(reply) then return giveUp(reply) end
    -- A hash whose fields have all expired is not created.
    if redis.call('EXISTS', key.staged) == 0 then key.action = 'delete' else reply = redis.pcall('RENAME', key.staged, key.staged) end
    if failed(reply) then return giveUp(reply) end
  end
end
redis.call('SELECT', 0)
-- Before Redis 7, the only way to learn of a missing right is to try the command.
redis.call('UNLINK', marker .. ':staged')
for bit in bits:gmatch('%d+') do
  local reply = redis.pcall('SETBIT', marker, bit, 1)
  if failed(reply) then return giveUp(reply) end
end
for _, key in ipairs(keys) do
  redis.call('SELECT', key.database)
  if key.action == 'set' then redis.call('RENAME', key.staged, key.name) else redis.call('UNLINK', key.name) end
end
return redis.status_reply('applied')`;
const SCRIPT_HASH = hash('sha1', SCRIPT);

const costOfGroup = ({ keys }: SavedGroup): number => keys.reduce((sum, { winner, loser }) => sum + costOf(winner) + costOf(loser), 0);

export const fitsScript = (group: SavedGroup): boolean =>
  group.keys.every(({ winner, loser }) => !winner.isLarge && !loser.isLarge) && costOfGroup(group) <= SCRIPT_BUDGET;

/** The command for the group that `reader` has read last. A key without a value expired while it was saved. */
export async function scriptCall(
  id: string,
  group: SavedGroup,
  reader: GroupReader,
  mode: 'check' | 'apply' | 'apply-if-no-writes',
  needs: readonly number[] = [],
): Promise<readonly Word[]> {
  const values = new Map<number, Word | undefined>();
  for await (const [index, [, , payload]] of reader.values(group)) values.set(index, payload);
  const args = group.keys.flatMap((one, index) => {
    const { type, length, digest, deadline } = one.winner;
    return [one.database, one.key, type, length, digest ?? '', deadline, actionOf(one), one.loser.deadline, values.get(index) ?? ''];
  });
  return ['EVALSHA', SCRIPT_HASH, 0, markerOf(id), group.bits.join(' '), mode, needs.join(' '), ...args];
}

/** Returns how many transactions the file puts back, and how many it leaves to `reapply`. */
export function writeReapplyFile(
  groupFile: string,
  counts: WriteCounts | null,
  file: FileWriter,
  progress: () => void,
): Promise<readonly [number, number]> {
  return GroupReader.read(groupFile, async ({ id }, reader) => {
    let [included, omitted, cost, bytes] = [0, 0, 0, 0];
    file.write(encoded(['SCRIPT', 'LOAD', SCRIPT]));
    if (counts !== null) file.write(encoded(checkWriteCounts(counts, markerOf(id) + NO_WRITES)));
    const inFile = new Set<number>();
    for await (const group of reader.groups()) {
      progress();
      if (group.reason !== null) continue;
      const { needs = [] } = group;
      if (!fitsScript(group) || bytes > LARGEST_FILE || needs.length > SCRIPT_BUDGET || !needs.every((number) => inFile.has(number))) {
        omitted += group.transactions.length;
        continue;
      }
      // A server runs all the commands that it has read from a client before it turns to the next, unless one of them waits.
      cost += costOfGroup(group) + needs.length;
      if (cost > SCRIPT_BUDGET) {
        file.write(encoded(['WAIT', 1_000_000, 1]));
        cost = costOfGroup(group);
      }
      const command = encoded(await scriptCall(id, group, reader, needsBacklog(group) ? 'apply-if-no-writes' : 'apply', needs));
      inFile.add(group.number);
      file.write(command);
      bytes += command.length;
      included += group.transactions.length;
    }
    file.write(encoded(['SELECT', 0]));
    file.write(encoded(['UNLINK', markerOf(id) + NO_WRITES]));
    const rest = `${SKIPPED}they are too large for this file: ${omitted} of the transactions need \`lightcone recover reapply\``;
    if (omitted > 0) file.write(encoded(['EVAL', 'return redis.error_reply(ARGV[1])', 0, rest]));
    return [included, omitted];
  });
}
