/** `record --from` with a development server on PostgreSQL. */
import { execSync } from 'node:child_process';
import { describe, expect, it, onTestFinished } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { startUsersPostgres } from '../support/users-postgres.ts';
import { openCopy, startDevelopmentServer, textAt } from './development-server.ts';
import { service, writeProject } from './projects.ts';

const HANDLER = `if (request.method === 'POST') await sql('INSERT INTO orders VALUES ($1)', [request.headers.host]);
  const [{ items, level }] = await sql("SELECT string_agg(item, ' ') AS items, current_setting('transaction_isolation') AS level FROM orders");
  response.setHeader('content-type', 'text/plain');
  response.write([items, level, process.env.SHOP_KEY, process.argv[3], request.headers.host.endsWith(process.env.PORT)].join());`;

describe.skipIf(whyNoFence() !== null)('a copy of a running service', { timeout: 300_000 }, () => {
  it('has its data, settings and variables, leaves the original alone, and stays out of git', async () => {
    const postgres = await startUsersPostgres();
    onTestFinished(() => postgres.close());
    await postgres.ask('shop', "ALTER ROLE plain SET default_transaction_isolation = 'serializable'");
    // No reader of settings can find this address.
    const login = `{ connectionString: atob('${btoa(postgres.urlOf('plain'))}') }`;
    const folder = writeProject({ 'app.cjs': service(HANDLER).replace('.Pool)()', `.Pool)(${login})`) });
    const own = await startDevelopmentServer(folder, 'node --watch app.cjs --token typed-token', { SHOP_KEY: "it's-$private" });
    const before = await postgres.describe();

    const copy = await openCopy(folder, `--from ${own.port}`);
    const answer = await textAt(`${copy.url}/orders`, { method: 'POST', body: 'like=precious' });
    expect(answer).toBe(`precious ${new URL(copy.url).host},serializable,it's-$private,typed-token,true`);
    const { code, out, err } = await copy.save();
    expect(out).toMatch(/command +node app.cjs --token "\$SECRET_ARGUMENT_3"\n.*\n +variables .*SHOP_KEY/);
    expect(out).toContain('Saved 1 operation in .lightcone/private/program.recording.har');
    expect(code).toBe(0);
    expect(await postgres.describe()).toEqual(before);

    const workflow = await commandIn(folder).lightcone('init program --workflow');
    expect(workflow.out).toMatch(/`setup` with.*test values for .*SHOP_KEY.*default_transaction_isolation: 'serializable'/s);
    const committed = String(execSync('git init -q && git add -A && git diff --cached', { cwd: folder }));
    expect(committed).toContain('lightcone/program.mjs');
    expect(committed + out + err + workflow.out).not.toMatch(/precious|\$private|typed-token|se(\/|%2F)cret/);
  });
});
