import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { defineProgram, type ProgramDefinition } from '../../src/services/definition/index.ts';
import { drawProgramPlan, inTurn, simulatedProgram, simulateProgram } from '../../src/services/simulated-runner/index.ts';
import { type RunResult, simulate } from '../../src/simulator/index.ts';
import { folder, installFrameworks } from '../frameworks/install.ts';
import { careful, careless, firstLoss, libraries, runOfNotes } from './sqlite-notes.ts';

beforeAll(installFrameworks, 10 * 60_000);

const SEEDS = [1, 2, 3, 4];
const headers = { 'content-type': 'application/json' };

const notes = (service: string, reads: 'copies' | 'primary'): ProgramDefinition => ({
  entry: `./${service}`,
  env: (self, all) => ({ SELF: self.url, SERVERS: all.map(({ url }) => url).join(), READS: reads }),
  model: 'kv',
  write: (url, key, value) => fetch(`${url}/notes/${key}`, { method: 'PUT', headers, body: JSON.stringify(value) }),
  async read(url, key) {
    const response = await fetch(`${url}/notes/${key}`);
    if (!response.ok) throw new Error(response.statusText);
    return response.json();
  },
});

async function run(definition: ProgramDefinition, seed: number): Promise<RunResult> {
  const { subject } = simulatedProgram(defineProgram(definition), 'frameworks.campaign.ts', folder);
  return inTurn(() => simulate(subject, drawProgramPlan(subject, seed, 3, ['partition', 'pause'])));
}

/** Some seed finds old values, and finds them again. */
async function expectOldValues(definition: ProgramDefinition): Promise<void> {
  const runs: RunResult[] = [];
  for (const seed of SEEDS) {
    runs.push(await run(definition, seed));
    if (runs.at(-1)?.violation) break;
  }
  const found = runs.at(-1);
  expect(found?.violation?.message).toMatch(/^linearizability: /);
  const again = await run(definition, runs.length);
  expect([again.hash, again.steps, again.violation]).toEqual([found?.hash, found?.steps, found?.violation]);
}

it('the guide names all packages that are tested here', () => {
  const read = (path: string): string => readFileSync(new URL(path, folder), 'utf8');
  const { dependencies } = JSON.parse(read('package.json')) as { readonly dependencies: object };
  const guide = read('../../docs/reference/simulated-node.md');
  expect(Object.keys(dependencies).filter((name) => !guide.includes(`\`${name}\``))).toEqual([]);
});

describe.each(['fastify-undici.js', 'express-axios.js', 'hono-got.js'])('%s in the simulated world, unchanged', (service) => {
  it('is found to read old notes from its copies, in the same way each time', () => expectOldValues(notes(service, 'copies')));

  it('keeps what it promises where everybody reads at the primary', async () => {
    for (const seed of SEEDS.slice(0, 2)) {
      const { violation, acknowledged } = await run(notes(service, 'primary'), seed);
      expect([seed, violation]).toEqual([seed, null]);
      expect(acknowledged).toBeGreaterThan(10);
    }
  });
});

describe("ws-live.js in the simulated world, unchanged, and Node's own WebSocket", () => {
  const address = (url: string): string => url.replace('http:', 'ws:');
  const env: ProgramDefinition['env'] = (self, all) => ({
    OTHERS: all.flatMap(({ url }) => (url === self.url ? [] : address(url))).join(),
  });

  /** Sends a message, and gives the value that the service then tells. */
  const say = (url: string, key: string, value?: number): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const socket = new WebSocket(address(url));
      socket.addEventListener('open', () => socket.send(JSON.stringify({ key, value })));
      socket.addEventListener('error', () => reject(new Error('not connected')));
      socket.addEventListener('message', ({ data }) => {
        const told = JSON.parse(data);
        if (told.key !== key || (value !== undefined && told.value !== value)) return;
        socket.close();
        resolve(told.value);
      });
    });

  it('are found to show old notes, in the same way each time', () =>
    expectOldValues({ entry: './ws-live.js', env, model: 'kv', write: say, read: say }));

  it('a partition cuts them, and what was said comes when it is over', async () => {
    const heard = (): Promise<unknown> =>
      simulateProgram({ entry: new URL('ws-live.js', folder), nodes: 2, env }, async (sim) => {
        const log: [string, unknown, number][] = [];
        const note = (who: string, what: unknown): unknown => log.push([who, what, performance.now()]);
        for (const node of ['n1', 'n2'])
          new WebSocket(address(sim.url(node))).addEventListener('message', ({ data }) => note(node, JSON.parse(data).value));
        await sim.sleep(1000);
        await say(sim.url('n1'), 'a', 1);
        await sim.sleep(1000);
        sim.partition(['n1'], ['n2']);
        await say(sim.url('n1'), 'a', 2);
        await sim.sleep(1000);
        note('all', 'healed');
        sim.heal();
        await sim.sleep(5000);
        return log;
      });
    const log = (await heard()) as [string, unknown, number][];
    expect(
      log
        .slice(0, 2)
        .map(([who, what]) => `${who} ${what}`)
        .sort(),
    ).toEqual(['n1 1', 'n2 1']);
    expect(log.slice(2).map(([who, what]) => `${who} ${what}`)).toEqual(['n1 2', 'all healed', 'n2 2']);
    expect(await heard()).toEqual(log);
  });
});

describe.each(libraries)('sqlite-notes.js with %s in the simulated world, unchanged', (library) => {
  it('keeps its notes under kills and power cuts, in the same way each time', async () => {
    expect(await firstLoss(library, careful, 3)).toBeNull();
    const [first, again] = [await runOfNotes(library, careful, 3), await runOfNotes(library, careful, 3)];
    expect([again.hash, again.steps]).toEqual([first.hash, first.steps]);
  });

  it.each(careless)('loses notes with %j', async (settings) => {
    expect(await firstLoss(library, settings, 20)).not.toBeNull();
  });
});
