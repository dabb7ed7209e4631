/** For tests: scenarios that talk to the servers of a cluster themselves. */
import { writeFileSync } from 'node:fs';
import pg from 'pg';
import type { DatabaseName } from '../../definition/index.ts';
import { type ScenarioContext, type SimulateProgramOptions, type Simulation, simulateProgram } from '../search/simulate-program.ts';
import { folder } from '../testing.ts';

export function withCluster<T>(
  options: Partial<SimulateProgramOptions>,
  scenario: (sim: Simulation, context: ScenarioContext<undefined>) => Promise<T>,
): Promise<T> {
  const entry = new URL('idle.mjs', folder);
  writeFileSync(entry, '');
  const databases = Object.keys(options.replicas ?? options.servers ?? {}) as DatabaseName[];
  return simulateProgram({ entry, nodes: 1, databases, engine: 'real', ...options }, scenario);
}

/** Returns what runs a statement on one connection, and gives the first value of its result or the code of its error. */
export async function connectTo(url: string): Promise<(sql: string) => Promise<unknown>> {
  const client = new pg.Client(url).on('error', () => undefined);
  await client.connect();
  return (text) =>
    client.query({ text, rowMode: 'array' }).then(
      ({ rows }) => rows?.[0]?.[0] ?? 'ok',
      (error) => error.code ?? 'connection lost',
    );
}
