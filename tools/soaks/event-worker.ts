/** One process of `npm run soak -- events`: ROLE ADDRESS NAME. It works until it is killed, or its parent is gone. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../src/base/core/index.ts';
import { type EventStore, openEventStore } from '../../src/libraries/event-store/index.ts';
import { parcels, type Soaked, streams, tally } from './event-roles.ts';

const [role = '', address = '', name = ''] = process.argv.slice(2);
const WRITERS = 4;

/** Appends events, each once, and says what it was told. An event of which it says nothing may be stored or not. */
async function write(store: EventStore<Soaked>, writer: string): Promise<never> {
  for (let i = 0; ; i++) {
    const id = `${writer}-${i}`;
    const stream = streams[Math.floor(Math.random() * streams.length)] as string;
    try {
      await store.append(stream, [{ type: i % 20 === 0 ? 'Ordered' : 'Noted', data: id }]);
      console.log(`stored ${id}`);
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      if (error.definite) console.log(`refused ${id}`);
      await sleep(50);
    }
  }
}

/** Begins again after errors of the server. */
async function persistently(work: () => Promise<void>): Promise<never> {
  for (;;)
    await work().catch(async (error: unknown) => {
      if (!(error instanceof LightconeError)) throw error;
      await sleep(50);
    });
}

process.stdin.on('end', () => process.exit()).resume();
if (role === 'writer') for (let i = 0; i < WRITERS; i++) void write(openEventStore<Soaked>(address), `${name}.${i}`);
else {
  const store = openEventStore<Soaked>(address);
  void persistently(() => (role === 'parcels' ? parcels(store) : store.projection(tally).run(new AbortController().signal)));
}
