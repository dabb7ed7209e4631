/**
 * Two regions sell the same 100 items in four ways. Run: node tools/run.js examples/warehouse/main.ts [cut]
 * `cut`: the line between the regions fails for a second while the last items are sold.
 */
import { oversoldShare } from 'lightcone/planner';
import { type Simulation, simulateProgram } from 'lightcone/programs';

const ITEMS = 100;
const CUSTOMERS = 160;
/** A new customer comes every so often, and pays so long. */
const EVERY_MS = 10;
const PAY_MS = 200;
/** How long a message takes between the regions. */
const DISTANCE_MS = 80;
const SEEDS = 2;
const CUT = { atMs: 800, forMs: 1000 };

type End = 'sold' | 'turnedAway' | 'lateRefusal' | 'noAnswer';
interface Visit {
  readonly end: End;
  readonly waitedMs: number;
}

/** Looks whether there is one, pays, and gets it or not. One in ten changes their mind instead of paying. */
async function visit(sim: Simulation, shop: string, by: string): Promise<Visit> {
  let waitedMs = 0;
  const ask = async (what: string): Promise<number> => {
    const begin = performance.now();
    const answer = await fetch(`${shop}/${what}/${by}`, { method: 'POST', signal: AbortSignal.timeout(1000) }).catch(() => null);
    waitedMs += performance.now() - begin;
    return answer?.status ?? 503;
  };
  const looked = await ask('look');
  if (looked !== 200) return { end: looked === 409 ? 'turnedAway' : 'noAnswer', waitedMs };
  await sim.sleep(PAY_MS);
  if (sim.random.below(10) === 0) return { end: 'turnedAway', waitedMs };
  const bought = await ask('buy');
  return { end: bought === 200 ? 'sold' : bought === 409 ? 'lateRefusal' : 'noAnswer', waitedMs };
}

async function sale(sim: Simulation, way: string, isCut: boolean): Promise<readonly Visit[]> {
  const shops = [sim.url('n1'), sim.url('n2')];
  const own = { stale: [ITEMS, ITEMS], escrow: [ITEMS / 2, ITEMS / 2] }[way] ?? [ITEMS, 0];
  for (const [i, shop] of shops.entries()) if (own[i] !== 0) await fetch(`${shop}/add/${own[i]}`, { method: 'POST' });
  sim.begin({ fault: 'delay', minMs: DISTANCE_MS, maxMs: DISTANCE_MS, links: ['n1->n2', 'n2->n1'] });
  const visits: Promise<Visit>[] = [];
  for (let i = 0; i < CUSTOMERS; i++) {
    if (isCut && i * EVERY_MS === CUT.atMs) sim.partition(['n1'], ['n2']);
    visits.push(visit(sim, String(shops[i % 2]), `customer${i}`));
    await sim.sleep(EVERY_MS);
  }
  if (isCut) await sim.sleep(CUT.atMs + CUT.forMs - CUSTOMERS * EVERY_MS);
  sim.heal();
  return Promise.all(visits);
}

const isCut = process.argv[2] === 'cut';
const entry = new URL('service.ts', import.meta.url);
const columns = ['', 'sold', 'oversold', 'refused after paying', 'no answer', 'a buyer waits'];
console.log(columns.map((column, i) => column.padEnd(i === 0 ? 10 : column.length)).join('  '));
for (const way of ['stale', 'strong', 'reserve', 'escrow']) {
  const all: Visit[] = [];
  let oversold = 0;
  const env = (self: { readonly url: string }, nodes: readonly { readonly url: string }[]) => {
    const [home, other] = nodes.map(({ url }) => url) as [string, string];
    const asksHome = self.url !== home && (way === 'strong' || way === 'reserve');
    return { WAY: way, OTHER: self.url === home ? other : home, ...(asksHome ? { HOME_SHOP: home } : {}) };
  };
  await simulateProgram({ entry, nodes: 2, env, seeds: SEEDS }, async (sim) => {
    const visits = await sale(sim, way, isCut);
    oversold += Math.max(0, visits.filter(({ end }) => end === 'sold').length - ITEMS);
    all.push(...visits);
  });
  const count = (end: End): number => all.filter((each) => each.end === end).length / SEEDS;
  const waited = all.filter(({ end }) => end === 'sold').reduce((sum, { waitedMs }) => sum + waitedMs, 0) / (count('sold') * SEEDS);
  const figures = [count('sold'), oversold / SEEDS, count('lateRefusal'), count('noAnswer'), `${Math.round(waited)} ms`];
  console.log([way.padEnd(10), ...figures.map((figure, i) => String(figure).padStart(String(columns[i + 1]).length))].join('  '));
}
// Half of the sales are a shop's own, which it knows at once.
const expected =
  ITEMS * oversoldShare({ requestsPerSecond: (0.9 * 1000) / EVERY_MS, popularity: 1, windowMs: DISTANCE_MS / 2, items: ITEMS });
console.log(`The planner expects ${expected.toFixed(1)} oversold items with stale reads, while the line holds.`);
