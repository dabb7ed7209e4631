/**
 * In each framework of the table, `check` names the call that ends a race, and `--only` passes once the service uses that call.
 * A framework that cannot be installed fails its tests, with the reason.
 */
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { beforeAll, describe, expect, it } from 'vitest';
import { bestRemedyLines } from '../../src/services/findings/index.ts';
import type { Remedy } from '../../src/services/race-search/index.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { findMongod } from '../../tools/servers.ts';
import { writeProject } from '../processes/projects.ts';
import { lightcone } from '../support/command-line.ts';
import { generatePrismaClient } from '../support/npm-project.ts';
import { type Fix, SERVICES, type Service } from './frameworks/services.ts';

const FIXTURES = join(import.meta.dirname, 'frameworks');
const INSTALLED = ['node_modules', '.venv'];
const SCHEMA = readFileSync(join(FIXTURES, 'schema.sql'), 'utf8');

/** The operation that each fix repairs, and the remedy that names the call. */
const FIXES: { readonly [fix in Fix]: { readonly operation: string; readonly kind: string; readonly status: string } } = {
  lock: { operation: 'buy', kind: 'row-lock', status: 'works' },
  compute: { operation: 'buy', kind: 'conditional-update', status: 'not-tried' },
  immediate: { operation: 'buy', kind: 'immediate-transaction', status: 'works' },
  isolation: { operation: 'book', kind: 'serializable', status: 'works' },
  statement: { operation: 'join', kind: 'advisory-lock', status: 'works' },
  index: { operation: 'join', kind: 'unique-index', status: 'works' },
  upsert: { operation: 'tag', kind: 'upsert', status: 'not-tried' },
};

interface JsonFinding {
  readonly name: string;
  readonly remedies: readonly (Remedy & { readonly in_framework: string | null; readonly follow_up: string | null })[];
}

const remediesOf = ({ remedies }: JsonFinding): readonly Remedy[] =>
  remedies.map((each) => ({ ...each, inFramework: each.in_framework ?? '', followUp: each.follow_up ?? '' }));

function copyProject({ framework, folder, store }: Service): string {
  const [source, project] = [join(FIXTURES, folder), writeProject({ 'schema.sql': SCHEMA })];
  cpSync(source, project, { recursive: true, filter: (path) => !INSTALLED.includes(basename(path)) });
  for (const name of readdirSync(source)) if (INSTALLED.includes(name)) symlinkSync(join(source, name), join(project, name));
  if (framework === 'Prisma') generatePrismaClient(project);
  if (store === 'sqlite') {
    const database = new DatabaseSync(join(project, 'shop.db'));
    database.exec(SCHEMA);
    database.close();
  }
  return project;
}

/** Runs `check` on one operation of the service. The operation has a race unless `fix` is given. */
async function check(project: string, { command, store }: Service, operation: string, fix: Fix | '', ...options: readonly string[]) {
  const env = { FIX: fix, ...(store === 'sqlite' && { SQLITE_FILE: 'shop.db' }) };
  const databases = store === 'sqlite' ? {} : { databases: [store], ...(store === 'postgres' && { setup: './schema.sql' }) };
  const fields = JSON.stringify({ command, env, faults: [], ...databases, ...(store === 'sqlite' && { nodes: 1 }) });
  const request = `({ url }) => fetch(url + '/${operation}${fix && `_${fix}`}', { method: 'POST' })`;
  writeFileSync(join(project, 'program.mjs'), `export default { ...${fields}, operations: { ${operation}: ${request} } };`);
  const args = ['check', './program.mjs', '--json', '--parallel', '1', ...options];
  const { code, out, err } = await lightcone(project, args, { LIGHTCONE_MONGODB: findMongod(process.env) ?? undefined });
  expect(out, err).toContain('"findings"');
  return { code, output: out + err, findings: JSON.parse(out).findings as readonly JsonFinding[] };
}

describe.skipIf(whyNoFence() !== null).each(SERVICES)('$framework on $store (needs the fence)', { timeout: 600_000 }, (service) => {
  const { framework, folder, calls } = service;
  const fixes = Object.keys(calls) as Fix[];
  beforeAll(() => service.install(join(FIXTURES, folder)), 600_000);

  it('has each expected call in its source', () => {
    const names = readdirSync(join(FIXTURES, folder)).filter((name) => /\.(py|rb|php|js|java|go)$/.test(name));
    const own = names.filter((name) => names.length === 1 || service.command.includes(name));
    for (const call of Object.values(calls)) expect(readFileSync(join(FIXTURES, folder, own.join()), 'utf8')).toContain(call);
  });

  it.each([...new Set(fixes.map((fix) => FIXES[fix].operation))])('gets advice for %s, with which --only passes', async (operation) => {
    const project = copyProject(service);
    const racy = await check(project, service, operation, '', '--quick');
    expect(racy.code, racy.output).toBe(1);
    const [finding] = racy.findings as [JsonFinding];
    const remedies = remediesOf(finding);
    const lines = bestRemedyLines(remedies, 100, '  ');
    expect(lines.length, lines.join('\n')).toBeLessThanOrEqual(4);
    for (const fix of fixes.filter((each) => FIXES[each].operation === operation)) {
      const { kind } = FIXES[fix];
      const status = fix === service.untried ? 'not-tried' : FIXES[fix].status;
      const remedy = remedies.find((each) => each.kind === kind);
      expect(remedy, JSON.stringify(remedies)).toMatchObject({ status, inFramework: expect.stringContaining(`In ${framework}, `) });
      expect(remedy?.inFramework).toContain(calls[fix]);
      if (fix === 'isolation') expect(remedy?.followUp).toBe('Retry the whole transaction after a serialization failure (error 40001).');
      const fixed = await check(project, service, operation, fix, '--only', finding.name);
      expect(fixed.code, fixed.output).toBe(0);
    }
  });
});
