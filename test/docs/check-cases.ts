/** The services against which each shown check runs. shown-checks.campaign.ts runs them; shown-checks.test.ts finds the checks that are missing here. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from '../../tools/modules.ts';
import type { ShownCheck } from './shown-checks.ts';

/** The text of each file, by its path in the reader's project. */
export type Files = { readonly [path: string]: string };

export interface CheckCase {
  readonly page: string;
  /** Text that only this check on the page contains. */
  readonly marker: string;
  /** Source of the fields that the shown code leaves to the reader's definition. */
  readonly fields?: string;
  /** The files of a correct service. */
  readonly correct: Files;
  /** The files that replace those in a service with a bug. */
  readonly buggy: Files;
  /** What the output says about that bug. */
  readonly finding: RegExp;
}

export const covers = ({ page, marker }: CheckCase, shown: ShownCheck): boolean => shown.page === page && shown.code.includes(marker);

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** A module that starts a service of the repository, after the statements in `settings`. */
const starting = (path: string, settings = ''): string => `${settings}\nawait import('${pathToFileURL(join(root, path)).href}');\n`;

/** For services that have their fix behind the variable FIXED. */
function withAndWithoutFix(entries: Files, schema?: string): Pick<CheckCase, 'correct' | 'buggy'> {
  const modules = (settings: string): Files =>
    Object.fromEntries(Object.entries(entries).map(([name, path]) => [name, starting(path, settings)]));
  return {
    correct: { ...modules("process.env.FIXED = 'yes';"), ...(schema !== undefined && { 'schema.sql': schema }) },
    buggy: modules(''),
  };
}

const API = "services: { api: { entry: './server.js', nodes: 2 } }";
const POSTGRES = "databases: ['postgres'], setup: './schema.sql'";
/** An operation that posts to `/NAME/KEY`. */
const posting = (name: string, key: string): string =>
  `operations: { ${name}: ({ url, id }) => fetch(url + '/${name}/' + ${key}, { method: 'POST' }) }`;

/** The examples of clusters take URLs, and the scenario of the guide gives them names. */
const CLUSTER = `process.env.SELF = 'http://' + process.env.HOSTNAME + ':8080';
process.env.SERVERS = process.env.MEMBERS.split(',').map((name) => 'http://' + name + ':8080').join();`;

export const checkCases: readonly CheckCase[] = [
  {
    page: 'docs/guides/checks.md',
    marker: 'paid without a charge',
    fields: `${API}, ${POSTGRES}, hosts: { 'https://payments.example': () => Response.json({ paid: true }) },
      operations: { checkout: ({ url, round }) => fetch(url + '/orders/' + round + '/checkout', { method: 'POST' }) }`,
    correct: { 'server.js': starting('examples/checkout/server-fixed.js'), 'schema.sql': read('examples/checkout/schema.sql') },
    buggy: { 'server.js': starting('test/docs/guide-services/paid-first.js') },
    finding: /an order is paid without a charge/,
  },
  {
    page: 'docs/guides/checks.md',
    marker: 'a deposit was lost',
    fields: `${API}, ${POSTGRES}, ${posting('deposit', '1')}`,
    ...withAndWithoutFix({ 'server.js': 'examples/races/lost-update/server.js' }, read('examples/races/lost-update/schema.sql')),
    finding: /a deposit was lost/,
  },
  {
    page: 'docs/guides/checks.md',
    marker: 'a job ran twice',
    fields: `services: { api: { entry: './server.js' }, worker: { entry: './worker.js', nodes: 2 } }, ${POSTGRES}, ${posting('reward', 'id')}`,
    ...withAndWithoutFix(
      { 'server.js': 'examples/races/job-twice/server.js', 'worker.js': 'examples/races/job-twice/worker.js' },
      read('examples/races/job-twice/schema.sql'),
    ),
    finding: /a job ran twice/,
  },
  {
    page: 'docs/reference/logins-and-mail.md',
    marker: 'has no receipt',
    fields: `${API}, ${posting('order', 'id')}`,
    ...withAndWithoutFix({ 'server.js': 'test/docs/guide-services/receipts.js' }),
    finding: /an order has no receipt/,
  },
  {
    page: 'docs/reference/service-databases.md',
    marker: 'stock < ?',
    ...withAndWithoutFix(
      { 'server.js': 'test/docs/guide-services/mysql-shop.js' },
      'create table items (id integer primary key, stock integer not null); insert into items select seq, 1 from seq_1_to_1000;',
    ),
    finding: /check.*returned false/,
  },
  {
    page: 'docs/guides/replicas.md',
    marker: 'stock < 0',
    ...withAndWithoutFix({ 'server.js': 'examples/replicas/overselling/server.js' }, read('examples/replicas/overselling/schema.sql')),
    finding: /check.*returned false/,
  },
  {
    page: 'docs/guides/replicas.md',
    marker: 'lostWrites',
    fields: `${API}, ${POSTGRES}, replicas: { postgres: 1 }, ${posting('pay', 'id')}`,
    ...withAndWithoutFix({ 'server.js': 'test/docs/guide-services/payments.js' }, read('examples/replicas/lost-payment/schema.sql')),
    finding: /check.*returned false/,
  },
  {
    page: 'docs/troubleshooting.md',
    marker: 'a deposit was lost',
    fields: `${API}, ${POSTGRES}`,
    ...withAndWithoutFix(
      { 'server.js': 'test/docs/guide-services/prisma-accounts.js' },
      'create table "Account" (id integer primary key, balance integer not null);',
    ),
    finding: /a deposit was lost/,
  },
  {
    page: 'docs/guides/key-value-services.md',
    marker: 'LEADER_URL',
    ...withAndWithoutFix({ '../server.js': 'test/docs/guide-services/flags.js' }),
    finding: /linearizability at seed/,
  },
  {
    page: 'lightcone/program.mjs',
    marker: 'settings.mjs',
    correct: { 'settings.mjs': starting('examples/my-program/settings.mjs', "process.env.READS = 'first';") },
    buggy: { 'settings.mjs': starting('examples/my-program/settings.mjs') },
    finding: /linearizability at seed/,
  },
  {
    page: 'docs/guides/services-in-tests.md',
    marker: 'sim.partition',
    correct: { 'src/server.ts': starting('examples/raft-service/server.ts', CLUSTER) },
    buggy: { 'src/server.ts': starting('examples/my-program/settings.mjs', CLUSTER) },
    finding: /expected 'null' to be '1'/,
  },
];
