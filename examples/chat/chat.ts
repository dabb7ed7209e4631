/**
 * A chat without a server of its own, which also works offline.
 *
 *   node tools/run.js examples/chat/chat.ts anna --listen 7000
 *   node tools/run.js examples/chat/chat.ts ben --connect 7000
 *
 * Each line is a message. What is written while nobody is reachable arrives later, in an order that is the same for all, and
 * no answer comes before its question.
 */
import { createInterface } from 'node:readline';
import { HybridClock } from 'lightcone/clocks';
import { Highest, MessageLog, ReplicatedMap, Replication } from 'lightcone/crdt';
import { SavedReplica } from 'lightcone/sync';
import { fileStorage } from 'lightcone/sync/node';
import { atEnd, notSaved, start } from '../peers.ts';

const BEAT_MS = 1000;
/** A user counts as away after this time of silence. */
const AWAY_MS = 5000;

interface Said {
  readonly from: string;
  readonly text: string;
  readonly [name: string]: string;
}

const { own, share } = start('chat.ts NAME');
const clock = new HybridClock({ now: Date.now });

/** The history: each message is one more record in a file. */
const chat = await SavedReplica.open(fileStorage(`${own}.chat`), (name) => new MessageLog<Said>(name, clock), {
  onChange: () => arrived().catch(notSaved),
});
/** How many messages of each replica somebody has. They come in order, so a number is enough. */
const receipts = await SavedReplica.open(
  fileStorage(`${own}.receipts`),
  (name) => new ReplicatedMap<string, Highest<string>>(name, (place) => new Highest(place)),
  { onChange: tellDelivered },
);
/** When somebody was last here. It need not outlive the process. */
const seen = new Highest<string>(crypto.randomUUID());
const presence = new Replication(seen, { name: crypto.randomUUID(), keep: 100, onChange: tellPresent });

const shown = new Set<string>();
/** A terminal only adds lines. After the next start all stand in their order. */
function show(): void {
  const messages = chat.data.value;
  const latest = messages.findLastIndex(({ id }) => shown.has(id));
  for (const [i, { id, value }] of messages.entries()) {
    if (shown.has(id)) continue;
    shown.add(id);
    console.log(`${value.from}: ${value.text}${i < latest ? ' (written earlier)' : ''}`);
  }
}

/** How many messages each replica has written, of all people or of one. */
function written(from?: string): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { replica, value } of chat.data.value)
    if (from === undefined || value.from === from) counts.set(replica, (counts.get(replica) ?? 0) + 1);
  return counts;
}

async function arrived(): Promise<void> {
  show();
  const all = written();
  // A receipt is a promise: the messages are in the file.
  await chat.settled();
  const has = receipts.data.at(own);
  for (const [replica, count] of all) if (count > (has.get(replica) ?? 0)) await receipts.publish(has.raise(replica, count));
}

const told = new Map<string, number>();
function tellDelivered(): void {
  const mine = written(own);
  const total = [...mine.values()].reduce((sum, count) => sum + count, 0);
  for (const [person, has] of receipts.data.value) {
    const hasAll = [...mine].every(([replica, count]) => (has.get(replica) ?? 0) >= count);
    if (person === own || !hasAll || total <= (told.get(person) ?? 0)) continue;
    told.set(person, total);
    console.log(`(${person} has all you wrote)`);
  }
}

const here = new Set<string>();
function tellPresent(): void {
  for (const [person, lastMs] of seen.value) {
    const isHere = lastMs > Date.now() - AWAY_MS;
    if (person === own || isHere === here.has(person)) continue;
    if (isHere) here.add(person);
    else here.delete(person);
    console.log(`(${person} is ${isHere ? 'here' : 'away'})`);
  }
}

await arrived();
share({ chat, receipts, presence });
setInterval(() => {
  presence.publish(seen.raise(own, Date.now()));
  tellPresent();
}, BEAT_MS);
createInterface({ input: process.stdin }).on('line', (text) => {
  chat.publish(chat.data.add({ from: own, text })).catch(notSaved);
  show();
});
atEnd(() => Promise.all([chat.close(), receipts.close()]));
