import { describe, expect, it } from 'vitest';
import type { Place, Remedy } from '../../../services/race-search/index.ts';
import type { RealFinding, RealResult } from '../../../services/real-runner/index.ts';
import { AnnouncedFindings } from '../../findings/announced-findings.ts';
import { parseArguments } from '../../shell/arguments.ts';
import { recordingIo } from '../../testing.ts';
import { check } from '../check.ts';
import { refuseOtherOptions, refuseProgramOptions, searchAsked } from './options.ts';
import { judgeResult } from './outcome.ts';
import { renderReport, reportSoFar } from './report.ts';

const argumentsOf = (options: string) => parseArguments(check, `program.mjs ${options}`.trim().split(' '));

const RACE: RealFinding = {
  name: 'race:pay+pay:orders',
  aliases: ['race:pay+refund:orders'],
  kind: 'race',
  summary: 'Two payments of one order both succeed.',
  details: ['orders: paid twice by hunter2\u001b[2J\n::error::forged'],
  repeats: { seen: 4, tried: 5 },
  timeline: Array.from({ length: 40 }, (_, i) => ({
    instance: `n${1 + (i % 2)}`,
    operation: i === 21 ? null : 'pay',
    text: `SELECT ${i} <b>`,
    source: i === 20 ? 'shop.py:31' : null,
    isHit: i === 20,
    relevance: Number(i === 38),
  })),
};
const done = { done: 1, total: 1 };
const COMPLETE: RealResult = {
  findings: [],
  coverage: { operations: done, pairs: done, skippedPairs: 0, triples: { done: 0, total: 0 }, retries: done, experiments: 12 },
  left: [],
  gaps: [],
  notTested: [],
  notes: [],
  servers: ['PostgreSQL 15.8'],
};

/** `early` lists the findings that were announced before the search had this result. */
function report(
  result: Partial<RealResult>,
  options = '',
  { accept = {}, isInterrupted = false, environment = {}, early = [] as RealFinding[] } = {},
) {
  const circumstances = { keepGoing: true, notTested: ['`replicas`'], isNarrowed: false, isInterrupted };
  const judge = (found: Partial<RealResult>) => judgeResult({ name: 'shop', accept }, { ...COMPLETE, ...found }, circumstances);
  const redact = (text: string): string => text.replaceAll('hunter2', '[redacted]');
  const finished = { file: 'program.mjs', name: 'shop', engines: { postgres: 'PostgreSQL 15.8' }, unreplaced: [], seconds: 2 };
  const common = { ...finished, announced: new AnnouncedFindings(), isInterrupted, args: argumentsOf(options), redact };
  const io = recordingIo(environment);
  for (const finding of early) reportSoFar({ ...common, judged: judge({ findings: [finding] }) }, io);
  const { output, files, exit, annotations } = renderReport({ ...common, judged: judge(result) }, io);
  const textOf = (wanted: string): string => output.flatMap(({ stream, text }) => (stream === wanted ? text : [])).join('\n');
  return { out: textOf('out'), err: textOf('err'), files, exit, annotations, earlyOut: io.outText() };
}

describe('a finding that is not confirmed', () => {
  const cause = { kind: 'lost update', explanation: 'Both read the order.', statements: [] };
  const waiting = { ...RACE, cause, isUnconfirmed: true };
  const command = 'npx lightcone check program.mjs --only race:pay+pay:orders';

  it('gets one line while the search runs, also when it is confirmed later', () => {
    const line = 'found race:pay+pay:orders (not confirmed yet: Two payments of one order both succeed.)';
    expect(report({}, '', { early: [waiting, waiting] }).earlyOut.trim()).toBe(line);
    expect(report({}, '', { early: [waiting, RACE] }).earlyOut.trim()).toBe(line);
    expect(report({}, '', { early: [waiting] }).out).toContain('race:pay+pay:orders was not confirmed, so it is not reported');
  });

  it('gives UNKNOWN, with its cause and its command in every output', () => {
    const { out, exit, files } = report({ findings: [waiting] }, '--junit a.xml --html a.html');
    expect(exit).toBe(3);
    for (const text of files.map(({ content }) => content))
      for (const part of ['not confirmed: race:pay+pay:orders', 'its cause: lost update', command]) expect(text).toContain(part);
    expect(out).toMatch(/^\nNOT CONFIRMED {2}race:pay\+pay:orders\n.*Cause: lost update.*Confirm it: npx .*\n\nUNKNOWN /s);
    expect(out).not.toContain('FINDING');
    const json = JSON.parse(report({ findings: [waiting] }, '--json').out);
    expect(json).toMatchObject({ verdict: 'unknown', findings: [], unconfirmed: [{ name: RACE.name, cause, rerun: command, seed: null }] });
  });

  it('keeps the SARIF of a violation from counting as complete, which would close its alert', () => {
    const { files } = report({ findings: [waiting, { ...RACE, name: 'race:ship+ship:parcels', aliases: [] }] }, '--sarif a.sarif');
    expect(JSON.parse(files[0]?.content ?? '').runs[0].invocations).toMatchObject([{ executionSuccessful: false }]);
  });

  it('is listed beside a violation, and passes if it is accepted', () => {
    const { out, exit } = report({ findings: [waiting, { ...RACE, name: 'race:ship+ship:parcels', aliases: [] }] });
    expect([exit, out]).toEqual([1, expect.stringMatching(/FINDING 1.*NOT CONFIRMED {2}race:pay\+pay:orders.*VIOLATION {2}1 finding/s)]);
    expect(report({ findings: [waiting] }, '', { accept: { [RACE.name]: 'known' } }).exit).toBe(0);
  });
});

describe('quick searches', () => {
  const open = { done: 0, total: 5 };
  const coverage = { ...COMPLETE.coverage, pairs: open, retries: open, rounds: [done, done] };
  const quick: Partial<RealResult> = { coverage: { ...coverage, hasEndedRounds: true }, leftOut: 'limits and triples' };

  it('can pass, and every output says what was left out', () => {
    const { out, exit, files } = report(quick, '--quick --junit a.xml --html a.html --sarif a.sarif');
    expect([exit, files.length]).toEqual([0, 3]);
    for (const text of [out, ...files.map(({ content }) => content)]) expect(text).toContain('--quick left out: limits and triples');
    expect(out).toContain('Again: npx lightcone check program.mjs --quick');
    expect(JSON.parse(report(quick, '--quick --json').out).comparison).toMatchObject({ rounds_complete: true, left_out: quick.leftOut });
  });

  it('claim no pair or retry, and call no entry of `accept` stale', () => {
    expect(report(quick, '--quick', { accept: { 'retry:pay': 'known' } }).out).not.toMatch(/pair|retried|no longer found/);
  });
});

describe('the list of places', () => {
  const read = { kind: 'read', request: 'POST /pay', statement: 'SELECT 1 <b>', following: ['UPDATE orders'], rivals: ['pay'] } as const;
  const obstacle = { reason: 'it needs a second user', action: 'record a second account' };
  const places: readonly Place[] = [
    { ...read, operations: ['pay'], source: null, state: 'race', finding: RACE.name },
    ...Array.from({ length: 7 }, (_, line) => ({
      ...read,
      operations: ['invite'],
      source: { file: 'teams.py', line, code: null },
      state: 'not-reached' as const,
      obstacle,
    })),
    { ...read, operations: ['rename', 'move'], request: null, source: null, state: 'tried' },
  ];
  const words = (text: string): string => text.replace(/\s+/g, ' ');

  it('is summarized in the terminal, with the reason and the first places that were not reached', () => {
    const out = words(report({ places }).out);
    expect(out).toContain('9 places where a race is possible: 1 in the findings, 1 tried without a race, 7 not reached');
    expect(out).toContain(
      'because it needs a second user. To reach it, record a second account - invite (POST /pay): the read at teams.py:0',
    );
    expect(out).toContain('teams.py:4 - and 2 more');
    expect(out).not.toContain('rename');
  });

  it('includes advice on unreached places if there is one finding, but only totals if there are three findings', () => {
    const findings = [1, 2, 3].map((i) => ({ ...RACE, name: `${RACE.name}${i}`, aliases: [] }));
    const advice = 'Not reached: POST /pay at teams.py:0 and 6 more. To test that, record a second account.';
    expect(report({ places, findings: findings.slice(0, 1) }).out).toContain(advice);
    expect(report({ places, findings }).out).toMatch(/7 not reached\n {2}--verbose/);
  });

  it.each([[[]], [[RACE]]])('is printed in full with --verbose', (findings) => {
    const out = words(report({ places, findings }, '--verbose').out);
    for (const line of ['teams.py:6', `has the race ${RACE.name} - pay`, 'without a race - rename and 1 more: the read `SELECT 1 <b>`'])
      expect(out).toContain(line);
  });

  it('names the review item of a tried place', () => {
    const doubted = [{ ...read, operations: ['pay'], source: null, state: 'tried', review: 'race:pay+pay:cards:removal' } as const];
    expect(words(report({ places: doubted }, '--verbose').out)).toContain('tried, but see race:pay+pay:cards:removal under "To review"');
    expect(JSON.parse(report({ places: doubted }, '--json').out).comparison.places).toMatchObject([{ review: doubted[0]?.review }]);
  });

  it('shows no part of a secret, wherever its statement has it', () => {
    const statements = Array.from({ length: 90 }, (_, i) => `GET ${'x'.repeat(i)}hunter2`);
    for (const statement of statements) {
      const place = { ...read, statement, operations: ['pay'], source: null, state: 'not-reached', obstacle } as const;
      expect(report({ places: [place] }, '--sarif a.sarif').files[0]?.content).not.toContain('xhun');
    }
  });

  it('is complete in the JSON and in the HTML report', () => {
    const { out, files } = report({ places }, '--json --html a.html');
    const listed = JSON.parse(out).comparison.places;
    expect([listed.length, listed[0].finding, listed[1]]).toMatchObject([
      9,
      RACE.name,
      { state: 'not-reached', finding: null, ...obstacle },
    ]);
    for (const line of ['teams.py:6', 'rename and 1 more']) expect(files[0]?.content).toContain(line);
  });
});

describe('a finding that was announced during the search', () => {
  const first = { ...RACE, causeId: 'cause 0' };

  it('is printed once, at the end, with an `accept` name that matches no other finding', () => {
    const narrowed = { ...first, exactName: `${RACE.name}:status` };
    const { earlyOut, out } = report({ findings: [narrowed] }, '', { early: [first, narrowed] });
    expect(earlyOut.trim()).toBe(`found ${RACE.name} (${RACE.summary})`);
    expect(out.match(/FINDING|paid twice/g)).toHaveLength(2);
    expect(out).toMatch(/accept: \{ 'race:pay\+pay:orders:status'.*\n {2}Check your fix: .*orders:status/);
  });

  it('is neither withdrawn nor announced twice if the search drops it and then finds it again', () => {
    const again = { ...first, causeId: 'cause 1' };
    const dropped = { ...first, isUnconfirmed: true };
    const { earlyOut, out } = report({ findings: [again] }, '', { early: [dropped, again] });
    expect([earlyOut.match(/^found/gm)?.length, /not confirmed/.test(out)]).toEqual([1, false]);
  });

  it('is withdrawn if a later name of it is accepted', () => {
    const { out, exit } = report({ findings: [{ ...first, aliases: ['race:a+b'] }] }, '', {
      early: [first],
      accept: { 'race:a+b': 'known' },
    });
    expect([exit, out]).toEqual([0, expect.stringContaining(`${RACE.name} is accepted after all`)]);
  });

  it('leaves the standard output to --json', () => {
    const { earlyOut, out } = report({ findings: [first] }, '--json', { early: [first] });
    expect(JSON.parse(earlyOut + out).findings).toHaveLength(1);
  });
});

describe('the report of a search on real processes', () => {
  it('shows a finding without a cause with its most relevant steps, and the command that repeats it', () => {
    const { out, exit } = report({ findings: [RACE] }, '--nodes 3 --database postgres://me:s3cret@localhost/x');
    expect(exit).toBe(1);
    expect(out).toContain('FINDING 1  race:pay+pay:orders\n');
    expect(out).toMatch(/\n {4}> n1 {2}pay +SELECT 20 <b> {2}\(shop\.py:31\)\n {6}n2 {2}\(background\) {2}SELECT 21/);
    expect(out.match(/SELECT/g)).toHaveLength(8);
    expect(out).toMatch(/SELECT 23 <b>\n +\.{3}\n.*SELECT 38 <b>\n +\(32 more/);
    expect(report({ findings: [RACE] }, '--verbose').out).toContain('Seen in 4 of 5 runs.');
    expect(out).toMatch(
      /Check your fix: npx lightcone check program.mjs --database '?postgres:\/\/me:PASSWORD@localhost\/x'? --only '?race:pay\+pay:orders'? --nodes 3\n/,
    );
    expect(out).toContain('VIOLATION  1 finding after testing 1 operation on real processes, in 2.0 s');
  });

  it('keeps secrets, control characters and line breaks of the services out of every output', () => {
    const { out, files } = report({ findings: [RACE] }, '--junit a.xml --html a.html');
    for (const text of [out, ...files.map(({ content }) => content)])
      expect(text).toContain('paid twice by [redacted] [2J ::error::forged');
  });

  it('lists the whole timeline in JSON, JUnit and HTML, and annotates the finding', () => {
    const { out, annotations, files } = report({ findings: [RACE] }, '--json --junit a.xml --html a.html', {
      environment: { GITHUB_ACTIONS: 'true' },
    });
    const json = JSON.parse(out);
    expect(json).toMatchObject({
      verdict: 'violation',
      name: RACE.name,
      fenced: true,
      not_tested: ['`replicas`'],
      comparison: { experiments: 12 },
    });
    expect(json.findings[0]).toMatchObject({
      origin: 'comparison',
      aliases: RACE.aliases,
      repeats: RACE.repeats,
      timeline: { length: 40, 20: { hit: true } },
    });
    expect(files.map(({ content }) => content.match(/SELECT \d+ (&lt;b&gt;|\\u003cb>)/g)?.length)).toEqual([40, 40]);
    expect(annotations).toMatchObject([
      { title: 'lightcone check program.mjs', message: expect.stringContaining(`${RACE.name}: ${RACE.summary}`) },
    ]);
  });

  it('passes a finding that is accepted under an alias, and lists what is to review', () => {
    const review = [{ name: 'race:view+view:pages', summary: 'A count differs.', excuse: 'counter', reason: 'it is a counter' }];
    const { out, exit } = report({ findings: [RACE], review }, '', { accept: { 'race:pay+refund:*': 'known', 'race:gone': 'fixed' } });
    expect([exit, out.split('\n')[0]]).toEqual([0, 'PASS    no violation in 1 operation on real processes, in 2.0 s; 1 to review']);
    for (const line of ['accepted: race:pay+pay:orders (known)', 'no longer found: race:gone', 'To review:\n  race:view+view:pages'])
      expect(out).toContain(line);
  });

  it.each([
    [{ gaps: ['no two requests overlapped'] }, false, 3, /^UNKNOWN no two requests overlapped/],
    [{ left: ['3 of 10 pairs'] }, false, 3, /covered 3 of 10 pairs.*To cover the rest: npx lightcone check program.mjs --until covered$/s],
    [{ left: ['3 of 10 pairs'] }, true, 130, /^UNKNOWN interrupted/],
  ])('gives no pass for %j', (result, isInterrupted, code, pattern) => {
    const { out, exit } = report(result, '', { isInterrupted });
    expect([exit, out]).toEqual([code, expect.stringMatching(pattern)]);
  });
});

describe('the options for a program with operations', () => {
  it.each([
    [
      '',
      undefined,
      [
        ...['late-job', 'lost-ack', 'kill', 'reset', 'stall', 'timeout', 'outage', 'serialization-failure', 'lost-commit'],
        ...['stalled-overlap', 'swap', 'other-instance', 'eviction', 'restart', 'start-together', 'periodic'],
        ...['periodic-stall', 'periodic-outage', 'periodic-serialization-failure', 'periodic-lost-commit'],
      ],
      /^SQL and MongoDB timeouts, partitions/,
    ],
    [
      '',
      ['restart', 'partition'],
      ['late-job', 'kill', 'stall', 'timeout', 'stalled-overlap', 'restart', 'periodic-stall'],
      /has: partition$/,
    ],
    ['--faults reset', ['kill'], ['lost-ack', 'reset'], /^$/],
    ['--faults none', undefined, [], /^$/],
  ] as const)('turns "%s" and the faults %j into interruptions', (options, faults, interruptions, notTested) => {
    const asked = searchAsked(argumentsOf(options), faults);
    expect([asked.interruptions, [...asked.notTested, ...asked.generalLimits].join()]).toEqual([
      interruptions,
      expect.stringMatching(notTested),
    ]);
  });

  it.each([
    ['', 1_800_000, true],
    ['--time 5m --no-keep-going', 300_000, false],
    ['--until violation', Number.POSITIVE_INFINITY, false],
  ])('takes the limit from "%s"', (options, limitMs, keepGoing) => {
    expect(searchAsked(argumentsOf(options), [])).toMatchObject({ limitMs, keepGoing });
  });

  it('refuses the options of the other kind of subject', () => {
    expect(() => refuseOtherOptions(argumentsOf('--seed 2'), check.options, 'program.mjs')).toThrow('--seed does not apply to program.mjs');
    expect(() => refuseProgramOptions(argumentsOf('--strict'), 'etcd', false)).toThrow(
      '--strict is for programs with `operations`, not for etcd',
    );
  });
});

describe('a finding with a cause and remedies', () => {
  const INDEX = `CREATE UNIQUE INDEX ON orders (${'a_long_column, '.repeat(8)}id);`;
  const index: Remedy = {
    kind: 'unique-index',
    status: 'works',
    advice: 'Add an index.',
    code: [INDEX],
    result: 'Gone.',
    query: 'SELECT twins',
  };
  const lock: Remedy = { kind: 'row-lock', status: 'fails', advice: 'Lock it.', code: ['FOR UPDATE'], result: 'The race stays.' };
  const key: Remedy = { kind: 'idempotency-key', status: 'not-tried', advice: 'Send a key.', code: [], result: '' };
  const statements = (['first', 'rival', 'harmful'] as const).map((role, i) => ({
    operation: 'pay',
    role,
    text: `UPDATE orders SET ${'paid = 1, '.repeat(8)}`,
    source: { file: 'shop.js', line: i + 1, code: `sql('hunter2', ${'value, '.repeat(30)})` },
  }));
  const cause = { kind: 'lost update', explanation: 'It writes a stale value.', statements };
  const tried: RealFinding = { ...RACE, harm: 'order 1 is paid twice', cause, remedies: [lock, key, index] };
  const pending: RealFinding = { ...tried, remedies: [{ ...index, status: 'pending', result: 'The search was cut off.' }, key] };

  const requests = [1, 2].map(() => ({ operation: 'pay', route: 'POST /orders/1/payments' }));
  const many = (count: number, fields: object = {}): RealFinding[] =>
    Array.from({ length: count }, (_, i) => ({ ...tried, requests, name: `race:pay+pay:table${i}`, aliases: [], ...fields }));

  it('shows its route, its harm, its steps with their code, its best remedy and its command', () => {
    const [, text = ''] = report({ findings: many(1) }).out.split(/^\n|\n\nVIOLATION/);
    const step = (i: number, sender: string) => [
      expect.stringMatching(new RegExp(`^  ${i}\\. ${sender} +shop\\.js:${i}  sql\\('\\[redacted\\]', value.*\\.{3}$`)),
      expect.stringMatching(/^ {7}UPDATE orders SET/),
    ];
    expect(text.split('\n')).toEqual([
      'FINDING 1  race:pay+pay:table0',
      '  Two requests POST /orders/1/payments (pay) overlap (lost update): order 1 is paid twice',
      ...step(1, 'first request'),
      ...step(2, 'second request'),
      ...step(3, 'first request'),
      '  Remedy (tried, works): Add an index.',
      expect.stringContaining(INDEX),
      expect.stringMatching(/^ {2}Check your fix: npx lightcone check program.mjs --only '?race:pay\+pay:table0/),
    ]);
  });

  it('has its details, its whole run and all remedies only with --verbose', () => {
    const findings = [{ ...tried, details: ['Rows:', '  row 49'] }];
    const parts = /row 49|Cause:|SELECT 39|Add an index|Send a key|race stays/g;
    expect(report({ findings }).out.match(parts)).toEqual(['Add an index']);
    expect(report({ findings }, '--verbose').out.match(parts)).toHaveLength(6);
  });

  it('explains its cause in a sentence if the steps alone do not show the cause', () => {
    const { out } = report({ findings: [{ ...tried, cause: { ...cause, kind: 'read skew' } }] });
    expect(out).toContain('Cause: read skew. It writes a stale value.');
  });

  it('fits in 100 lines together with six other findings and the output during the search', () => {
    const findings = many(7, { harm: 'a harm that needs two lines '.repeat(5), remedies: [{ ...index, advice: 'Lock. '.repeat(25) }] });
    const { earlyOut, out } = report({ findings }, '', { early: findings });
    expect((earlyOut + out).split('\n').length).toBeLessThanOrEqual(100);
  });

  it('comes before a less harmful finding, and a minor finding gets one line', () => {
    const impacts = ['server-error', 'other', 'empty-table', 'data', 'amount'] as const;
    const findings = impacts.map((impact) => ({ ...tried, requests, name: `race:pay+pay:${impact}`, aliases: [], impact }));
    const { out } = report({ findings });
    expect(out.match(/(?<=^FINDING \d {2}race:pay\+pay:)\S+/gm)).toEqual(['amount', 'data', 'other', 'empty-table', 'server-error']);
    expect(out).toMatch(
      /\nFINDING 4 .*only while the table is empty.*\nFINDING 5 .*POST \/orders.*at shop\.js:3\n\nVIOLATION {2}5 findings/,
    );
    expect(report({ findings }, '--verbose').out.match(/Check your fix/g)).toHaveLength(5);
  });

  it('is shown with its steps if it is minor but the only finding', () => {
    const { out, exit } = report({ findings: many(1, { impact: 'server-error' }) });
    expect([exit, out]).toEqual([1, expect.stringMatching(/Minor, no wrong data.*2\. second request/s)]);
  });

  it('advises handling a duplicate key, and no lock, if only the response is wrong', () => {
    const remedies = [index, { ...key, kind: 'upsert', advice: 'Use ON CONFLICT.' }];
    expect(report({ findings: many(1, { impact: 'server-error', remedies }) }).out).toContain('Remedy (not tried): Use ON CONFLICT.');
    expect(report({ findings: many(1, { remedies }) }).out).toContain('Remedy (tried, works): Add an index.');
  });

  it('names the routes of two operations, and shortens the paths of its remedy', () => {
    const source = (file: string) => ({ file, line: 7, code: 'save()' });
    const steps = statements.map((each, i) => ({ ...each, source: source(`app/${['a/pay', 'b/pay', 'c/cart'][i]}.js`) }));
    const withRefund = { ...cause, statements: steps.map((each) => (each.role === 'rival' ? { ...each, operation: 'refund' } : each)) };
    const remedies = [{ ...index, advice: 'Lock app/a/pay.js:7 and app/c/cart.js:7, from lib/db.js:1 to lib/db.js:2.' }];
    const refund = { operation: 'refund', route: 'POST /refund' };
    const { out } = report({ findings: many(1, { cause: withRefund, remedies, requests: [...requests.slice(1), refund] }) });
    expect(out).toMatch(/payments \(pay\) and POST \/refund overlap.*1\. pay .*2\. refund /s);
    expect(out).toContain('Lock app/a/pay.js:7 and cart.js:7, from lib/db.js:1 to db.js:2.');
  });

  it('has one line per step in a long report, unless it is the first finding', () => {
    const named = { ...cause, statements: statements.map((each) => ({ ...each, table: 'orders' })) };
    const { out } = report({ findings: many(3, { cause: named }) });
    expect([out.match(/^ {7}UPDATE/gm)?.length, out.match(/\.{3} {2}\(UPDATE orders\)$/gm)?.length]).toEqual([3, 6]);
  });

  it('shows a remedy as not tried if the search ended before its trial', () => {
    expect(report({ findings: [pending] }, '', { early: [pending] }).out).toContain('(not tried): Add an index');
    expect(report({ findings: [pending] }, '--verbose').out).toMatch(/\(not tried\): Add an index.*The search was cut off/s);
    const [json] = JSON.parse(report({ findings: [pending] }, '--json').out).findings;
    expect(json).toMatchObject({
      harm: tried.harm,
      summary: RACE.summary,
      cause: { kind: 'lost update' },
      remedies: { 0: { status: 'not-tried' } },
    });
  });
});
