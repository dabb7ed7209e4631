/** For tests of `frameworks/sqlite-notes.js`: what is wrong with it where kills and power cuts are drawn. */
import { drawProgramPlan, inTurn, simulatedProgram } from '../../src/services/simulated-runner/index.ts';
import { type RunResult, simulate } from '../../src/simulator/index.ts';
import { folder } from '../frameworks/install.ts';

export const libraries = ['node:sqlite', 'better-sqlite3'] as const;

export const careful = { SETTINGS: 'PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL' };

/** Each loses notes that it has acknowledged. */
export const careless = [{ SETTINGS: 'PRAGMA synchronous=OFF' }, { ...careful, BATCH_MS: '100' }];

export function runOfNotes(LIBRARY: string, settings: { readonly [name: string]: string }, seed: number): Promise<RunResult> {
  const definition = {
    entry: './sqlite-notes.js',
    nodes: 1,
    env: { LIBRARY, ...settings },
    model: 'kv' as const,
    write: (url: string, key: string, value: number) => fetch(`${url}/${key}`, { method: 'PUT', body: String(value) }),
    async read(url: string, key: string) {
      const text = await (await fetch(`${url}/${key}`)).text();
      return text === '' ? null : Number(text);
    },
  };
  const { subject } = simulatedProgram(definition, 'sqlite-notes.ts', folder);
  return inTurn(() => simulate(subject, drawProgramPlan(subject, seed, 1, ['kill', 'restart', 'pause', 'power-loss', 'slow-disk'])));
}

/** The first seed of so many that shows a violation; null: none does. */
export async function firstLoss(library: string, settings: { readonly [name: string]: string }, seeds: number): Promise<number | null> {
  for (let seed = 1; seed <= seeds; seed++) if ((await runOfNotes(library, settings, seed)).violation !== null) return seed;
  return null;
}
