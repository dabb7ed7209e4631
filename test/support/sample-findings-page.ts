/** For the browser test: prints a page with a race on real processes and the finding of a seed, whose packed run is the standard input. */
import { readFileSync } from 'node:fs';
import { loadFindingsPage } from '../../src/cli/testing.ts';
import type { RealFinding } from '../../src/services/real-runner/index.ts';

const { findingsHtml, shownReal } = await loadFindingsPage();

const MARKUP = '</script><img src=x> %%LIGHTCONE_TITLE%% $&';
const READ = "SELECT id FROM users WHERE email = 'a@b.example'";
const WRITE = "INSERT INTO users (email) VALUES ('a@b.example')";
const INDEX = 'CREATE UNIQUE INDEX users_email_key ON users (email);';

const stepOf = (call: string, text: string) => ({
  instance: 'n1',
  operation: 'signUp',
  call,
  text,
  source: null,
  isHit: false,
  relevance: 1,
});
const RACE: RealFinding = {
  name: 'race:signUp+signUp:users',
  kind: 'race',
  summary: 'users differs from every serial run',
  harm: 'users has two rows with one email',
  details: [`${MARKUP} hunter2\u202e${'x'.repeat(200)}`],
  cause: {
    kind: 'check, then insert',
    explanation: 'Both calls find no row.',
    statements: [
      { role: 'first', operation: 'signUp', text: READ, source: { file: 'app.py', line: 7, code: 'if not find(email):' } },
      { role: 'rival', operation: 'signUp', text: WRITE, source: null },
      {
        role: 'harmful',
        operation: 'signUp',
        text: `${WRITE.slice(0, 40)}...`,
        source: { file: 'app.py', line: 8, code: 'create(email)' },
      },
    ],
  },
  remedies: [
    { kind: 'lock', status: 'fails', advice: 'Lock the row.', code: [`${READ} FOR UPDATE`], result: 'The race remains.' },
    { kind: 'unique-index', status: 'works', advice: 'Add a unique index.', code: [INDEX], result: 'No wrong data.', query: 'SELECT 1' },
    { kind: 'isolation', status: 'pending', advice: 'Use SERIALIZABLE.', code: [], result: '' },
  ],
  repeats: { seen: 5, tried: 5 },
  timeline: [stepOf('1', READ), stepOf('2', READ), stepOf('2', WRITE), stepOf('1', WRITE)],
};

const finding = { name: 'check:stale', kind: 'check', summary: MARKUP, details: [] } as const;
const ofSeed = { finding, explanation: null, notes: [], commands: [], isOfSeed: true, run: readFileSync(0, 'utf8') };
const searched = {
  result: { verdict: 'violation', notTested: ['replicas'] },
  findings: [RACE, finding],
  review: [{ name: 'race:view+view:pages:counter', summary: 'A count differs', excuse: 'counter', reason: 'it is a counter' }],
  unconfirmed: [],
  accepted: [],
  acceptedNotSeen: [],
  left: [],
} as const;
const shown = [shownReal(RACE, 'npx lightcone check program.mjs'), ofSeed];
process.stdout.write(findingsHtml('shop', searched, shown, (text) => text.replace('hunter2', '[redacted]')));
