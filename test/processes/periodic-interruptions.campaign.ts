/** Stalls and failing steps within periodic jobs, on PostgreSQL. */
import { describe, expect, it } from 'vitest';
import { STOCK, service } from './projects.ts';
import { BANK, cannotSkip, searchWithSkipping } from './skipped-services.ts';

const SCHEMA = `${STOCK} CREATE TABLE bills (id serial PRIMARY KEY, is_paid boolean DEFAULT false, due timestamptz DEFAULT now() + '30 min');
CREATE TABLE receipts (bill int); CREATE TABLE locks (until timestamptz); INSERT INTO locks VALUES (now());`;
const DUE = "await sql('SELECT id FROM bills WHERE NOT is_paid AND due <= now() ORDER BY id')";
const MARK = "await sql('UPDATE bills SET is_paid = true WHERE id = $1', [id]);";
const CHARGE = "await bank('charges', { body: JSON.stringify({ cents: 100 * (id % 2 + 1) }) });";
const CHARGE_WITH_KEY =
  "await bank('charges', { body: JSON.stringify({ cents: 100 * (id % 2 + 1) }), headers: { 'idempotency-key': 'bill-' + id } });";
const CHARGE_WITH_TIMEOUT =
  "await bank('charges', { body: JSON.stringify({ cents: 100 * (id % 2 + 1) }), signal: AbortSignal.timeout(10_000) });";
const RENEW = 'timer = setInterval(() => sql("UPDATE locks SET until = now() + \'100 s\'"), 30_000);';

/** Runs the job every two minutes, under a lock of 100 s. */
const serverWith = (job: string) => `${service("await sql('INSERT INTO bills VALUES (DEFAULT), (DEFAULT)');")}${BANK}
  setInterval(async () => {
    if ((await sql("UPDATE locks SET until = now() + '100 s' WHERE until <= now() RETURNING 1")).length === 0) return;
    let timer;
    try { ${job} } catch (error) { console.error(error); }
    clearInterval(timer);
  }, 120_000);`;
const forEachBill = (work: string) => `for (const { id } of ${DUE}) { ${work} }`;

const RECEIPT = "await sql('INSERT INTO receipts VALUES ($1)', [id]);";
const BATCH = `const bills = ${DUE}; for (const { id } of bills) { ${CHARGE} } for (const { id } of bills) { ${MARK} }`;

describe.skipIf(cannotSkip)('a periodic job', { timeout: 400_000 }, () => {
  it.concurrent.each([
    ['outlasts its lock at an outside call', 'stall', forEachBill(CHARGE + MARK), ['bank.example (overlapping runs)']],
    ['outlasts its lock before a write', 'stall', forEachBill(RECEIPT + MARK), ['receipts (overlapping runs)']],
    ['passes if it renews its lock', 'stall', RENEW + forEachBill(RECEIPT + MARK), []],
    ['repeats a call that timed out', 'stall', forEachBill(CHARGE_WITH_TIMEOUT + MARK), ['bank.example (retry after timeout)']],
    ['passes if its call has an idempotency key', 'stall', forEachBill(CHARGE_WITH_KEY + MARK), []],
    ['passes if it makes the same call in each run', 'stall', `const id = 1; ${CHARGE_WITH_TIMEOUT}`, []],
    ['repeats its whole batch after a 503', 'outage', BATCH, ['bank.example (retry after failure)']],
    ['passes if it repeats only the call that got a 503', 'outage', forEachBill(CHARGE + MARK), []],
    [
      'repeats a call if the write after the call was lost',
      'lost-commit',
      forEachBill(CHARGE + MARK),
      ['bank.example (retry after failure)'],
    ],
  ])('%s', async (_, fault, job, expected) => {
    const files = { 'server.cjs': serverWith(job), 'schema.sql': SCHEMA };
    const { findings, gaps, left, places } = await searchWithSkipping(
      files,
      {},
      { interruptions: [`periodic-${fault}`], only: 'periodic' },
    );
    expect([findings.map(({ name, cause }) => `${name.split(':').at(-1)} (${cause?.kind})`), gaps, left]).toEqual([expected, [], []]);
    expect(places?.map(({ state }) => state)).toContain(expected.length > 0 ? 'race' : 'tried');
  });

  it('is tested even if it already processes the seed rows while the idle services are observed', async () => {
    const server = `${service('')}${BANK} (async () => { for (;;) { await sleep(10_000); try { ${BATCH} } catch {} } })();`;
    const files = { 'server.cjs': server, 'schema.sql': `${SCHEMA} INSERT INTO bills (due) VALUES (now()), (now());` };
    const { findings } = await searchWithSkipping(files, { nodes: 1 }, { interruptions: ['periodic-outage'], only: 'periodic' });
    expect(findings.map(({ cause }) => [cause?.kind, cause?.statements.at(-1)?.text])).toEqual([
      ['retry after failure', expect.stringContaining('POST /charges')],
    ]);
  });

  it('is listed under "Not tested" if there is only one instance, and a misspelt service is not reported as fixed', async () => {
    const files = { 'server.cjs': serverWith(forEachBill(CHARGE + MARK)), 'schema.sql': SCHEMA };
    const options = { interruptions: ['periodic'], only: 'periodic:nosuch:bank.example' };
    const { notTested, gaps } = await searchWithSkipping(files, { nodes: 1 }, options);
    expect(notTested).toContainEqual(expect.stringContaining('whether each instance runs the periodic jobs'));
    expect(gaps).toEqual([expect.stringContaining('the program has no service "nosuch"')]);
  });
});
