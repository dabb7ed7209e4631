/** The causal store of examples/regions on real processes: with their tokens, sessions keep their guarantees. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkSystem } from 'lightcone/vitest';
import { afterAll, expect, it } from 'vitest';
import regions from '../../examples/regions/system.ts';
import { freePort, terminal } from '../support/terminals.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-regions-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

it.each(['default', 'causal'])(
  '%s: clients that change the region each time see what they should',
  { timeout: 120_000 },
  async (scenario) => {
    const report = await checkSystem(regions, scenario, { durationMs: 6000, root });
    expect(report.counts.acknowledged).toBeGreaterThan(50);
  },
);

it('without tokens they do not', { timeout: 120_000 }, async () => {
  await expect(checkSystem(regions, 'without-tokens', { durationMs: 6000, root })).rejects.toThrow('the verdict is violation');
});

it('a region refuses what it cannot read in one sentence, and goes on, also after kill -9', { timeout: 120_000 }, async () => {
  const port = await freePort();
  const start = async (): Promise<ReturnType<typeof terminal>> => {
    const region = terminal('regions/server.ts', '1', port);
    await region.shows('region 1 of 1');
    return region;
  };
  const region = await start();
  const ask = async (path: string, request: RequestInit = {}): Promise<readonly [number, string]> => {
    const answer = await fetch(`http://localhost:${port}/${path}`, request);
    return [answer.status, await answer.text()];
  };
  expect(await ask('keys/cart', { method: 'PUT', body: 'milk' })).toEqual([200, 'null']);
  expect(await ask('regions/1', { method: 'POST', body: 'nonsense' })).toEqual([400, 'an unknown type at byte 1 of 8\n']);
  expect(await ask('keys/cart', { headers: { session: 'x' } })).toEqual([
    400,
    'the token "x" is not from these 1 regions: send the one of the last answer, or none\n',
  ]);
  await region.end('SIGKILL');
  await start();
  expect(await ask('keys/cart')).toEqual([200, '"milk"']);
});
