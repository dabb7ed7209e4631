/** Shows a group that is held back, with the beginning of what each side holds in its keys. */
import { isUtf8 } from 'node:buffer';
import type { HeldTransaction, ShownWrite } from '../step.ts';
import { SHOWN_WRITES } from '../tally.ts';
import type { Group } from './groups.ts';
import { STATE_FUNCTIONS, STILL_SMALL_BYTES } from './key-state.ts';
import type { Place } from './keys.ts';
import type { Link } from './link.ts';
import { itemsOf, type Reply } from './replies.ts';

const SHOWN_ELEMENTS = 20;
const SHOWN_BYTES = 200;
const SHOWN_NUMBERS = 3;

/** The elements are left out where the first few would be large. */
const PREVIEW = `${STATE_FUNCTIONS}redis.call('SELECT', ARGV[1])
local key = ARGV[2]
local kind, length = shapeOf(key)
local reads = {
  list = { 'LRANGE', key, 0, ${SHOWN_ELEMENTS - 1} }, zset = { 'ZRANGE', key, 0, ${SHOWN_ELEMENTS - 1}, 'WITHSCORES' },
  set = { 'SSCAN', key, 0, 'COUNT', ${SHOWN_ELEMENTS} }, hash = { 'HSCAN', key, 0, 'COUNT', ${SHOWN_ELEMENTS} },
  stream = { 'XRANGE', key, '-', '+', 'COUNT', ${SHOWN_ELEMENTS} },
}
local elements = {}
if kind == 'string' then
  elements = { redis.call('GETRANGE', key, 0, ${SHOWN_BYTES}) }
elseif reads[kind] and bytesOf(key, length) * ${SHOWN_ELEMENTS} <= ${STILL_SMALL_BYTES} * math.max(length, ${SHOWN_ELEMENTS}) then
  elements = redis.call(unpack(reads[kind]))
  if kind == 'set' or kind == 'hash' then elements = elements[2] end
end
return { kind, length, deadlineOf(key), elements }`;

function textOf(reply: Reply | undefined): string {
  if (!Buffer.isBuffer(reply)) return itemsOf(reply).map(textOf).join(' ');
  // A string may have been cut within a character.
  const isText = isUtf8(reply) || (reply.length > SHOWN_BYTES && !reply.toString('utf8', 0, SHOWN_BYTES).slice(0, -1).includes('\ufffd'));
  return isText ? reply.toString('utf8', 0, 2 * SHOWN_BYTES) : `0x${reply.toString('hex', 0, SHOWN_BYTES)}`;
}

function fieldsOf(type: string, elements: readonly Reply[]): readonly (readonly [string, string])[] {
  if (type === 'string') return [['value', textOf(elements[0])]];
  if (type === 'list') return elements.map((element, i) => [`element ${i}`, textOf(element)]);
  if (type === 'set') return [['members', elements.map(textOf).sort().join(', ')]];
  if (type === 'stream') return elements.map(itemsOf).map(([id, fields]) => [`entry ${id}`, textOf(fields)]);
  const label = type === 'hash' ? 'field' : 'score of';
  return elements.flatMap((element, i) => (i % 2 === 0 ? [[`${label} ${textOf(element)}`, textOf(elements[i + 1])] as const] : []));
}

async function preview(link: Link, { database, key }: Place): Promise<ShownWrite['loser']> {
  const [kind, length, deadline, elements] = itemsOf(await link.call(['EVAL', PREVIEW, 0, database, key]));
  const type = String(kind);
  if (type === 'none') return null;
  // A deadline may lie beyond the years that a date can hold.
  const expires = deadline === 0 ? {} : { expires: new Date(Number(deadline)).toJSON() ?? String(deadline) };
  return { type, length: String(length), ...expires, ...Object.fromEntries(fieldsOf(type, itemsOf(elements))) };
}

export async function heldGroup(group: Group, reason: string, loser: Link, winner: Link): Promise<HeldTransaction> {
  const [{ transactions }, keys] = [group, [...group.keys, ...(group.leftOut ?? [])]];
  const writes: ShownWrite[] = [];
  for (const one of keys.toSorted((a, b) => Number(a.conflict === null) - Number(b.conflict === null)).slice(0, SHOWN_WRITES)) {
    const sides = { loser: await preview(loser, one), winner: await preview(winner, one) };
    writes.push({ place: `database ${one.database}`, key: textOf(one.key), change: one.command, conflict: one.conflict, ...sides });
  }
  const more = transactions.length > SHOWN_NUMBERS ? ` and ${transactions.length - SHOWN_NUMBERS} more` : '';
  const title = `Transaction${transactions.length === 1 ? '' : 's'} ${transactions.slice(0, SHOWN_NUMBERS).join(', ')}${more}`;
  return { title, reason, writes, writeCount: keys.length };
}
