/** How the cost of reading a HAR file grows with its requests. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { type Entry, MOST_ENTRIES, RecordedProgram, readForeignHar, readHar, writeHar } from '../src/services/recording/index.ts';
import { answerOf, entryOf, requestOf } from '../src/services/recording/testing.ts';
import { cpuSeconds, type Figure, type Side } from './measure.ts';

export const name = 'recordings';

const REQUESTS_PER_WRITE = 100;
const ITEMS_PER_PAGE = 5;

const hashOf = (page: number, item: number): string => createHash('sha1').update(`${page} ${item}`).digest('hex');

/** Each request sends a hash of the answer before it, so the replay needs all requests. */
function entryAt(page: number): Entry {
  const items = Array.from({ length: ITEMS_PER_PAGE }, (_, item) => ({ id: page * ITEMS_PER_PAGE + item, hash: hashOf(page, item) }));
  const hash = hashOf(page - 1, 0);
  const isWrite = (page + 1) % REQUESTS_PER_WRITE === 0;
  return entryOf(isWrite ? requestOf('POST /commits', { hash }) : requestOf(`GET /commits?after=${hash}`), answerOf({ items }));
}

const readers: { readonly [what: string]: (path: string) => unknown } = {
  'reading a recording and planning its replay': (path) => new RecordedProgram(readHar(path), { takenNames: [], isSkipped: () => false }),
  'stripping the HAR file of another system': (path) => readForeignHar(path).recordingFor({ origin: 'http://localhost', accounts: [] }),
};

export async function run({ folder }: Side): Promise<Figure[]> {
  const writeFileOf = (length: number): string => {
    const path = join(folder, `${length}.har`);
    writeHar(path, { entries: Array.from({ length }, (_, page) => entryAt(page)), notTested: [] });
    return path;
  };
  const [small, large] = [writeFileOf(MOST_ENTRIES / 10), writeFileOf(MOST_ENTRIES)];
  return Object.entries(readers).map(([what, read]) => {
    read(small);
    const [smallSeconds, largeSeconds] = [cpuSeconds(() => read(small)), cpuSeconds(() => read(large))];
    return {
      metric: `ten times the requests: ${what}`,
      value: largeSeconds / smallSeconds,
      unit: 'x',
      bar: '<= 15',
      note: `${smallSeconds.toFixed(2)} and ${largeSeconds.toFixed(2)} CPU s, up to ${MOST_ENTRIES} requests with ${ITEMS_PER_PAGE} \`hash\` fields in each answer`,
    };
  });
}
