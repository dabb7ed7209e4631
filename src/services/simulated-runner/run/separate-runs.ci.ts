import { mkdirSync, writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { type Plan, simulate } from '../../../simulator/index.ts';
import type { OperationContext } from '../../definition/index.ts';
import { searchedProgram } from '../search/searched-program.ts';
import { runScript, serving, writeService } from '../testing/scripts.ts';
import { createFolder, folder } from '../testing.ts';
import { inTurn } from './simulation.ts';

afterAll(createFolder());

const script = { durationMs: 2000 };

it('a run begins with clean built-ins, although an earlier run of its turn has patched them', async () => {
  const entry = writeService(`import fs from 'node:fs';
    const isClean = fs.added === undefined && [].added === undefined;
    fs.added = Array.prototype.added = () => {};
    ${serving('return String(isClean);')}`);
  const answers = new Set<string>();
  const call = async ({ url }: OperationContext) => void answers.add(await (await fetch(url)).text());
  const program = searchedProgram({ services: { api: { entry } }, operations: { call }, check() {}, settleMs: 0 }, 'test', folder);
  await inTurn(() => [1, 2].map(() => simulate(program.subject, program.plan?.(1, 1, []) as Plan)));
  expect([...answers]).toEqual(['true']);
});

describe('a stack trace of a service', () => {
  function writeProject(name: string): { readonly services: object } {
    mkdirSync(new URL(`${name}/node_modules/finder`, folder), { recursive: true });
    writeFileSync(
      new URL(`${name}/node_modules/finder/index.js`, folder),
      `exports.findOwnFile = () => /\\((.*):\\d+:\\d+\\)/.exec(new Error().stack)[1] === __filename;
      exports.failLater = async () => { const early = new Error();
        await null;
        return early.stack; };`,
    );
    const entry = new URL(`${name}/server.mjs`, folder);
    const handle = "return [findOwnFile(), new Error('handled').stack, await failLater()].join('\\n');";
    writeFileSync(entry, `import { findOwnFile, failLater } from 'finder'; ${serving(handle)}`);
    return { services: { api: { entry } } };
  }

  it('is the same in another folder, and a package still finds its file in it', async () => {
    const [here, there] = [await runScript(writeProject('a'), script), await runScript(writeProject('moved'), script)];
    expect(here.answers[0]).toMatch(/^true\nError: handled\n +at \.\/server\.mjs:2:\d+\n.*\(\.\/node_modules\/finder\/index\.js:2:/s);
    expect(there.run.hash).toBe(here.run.hash);
  });

  it('keeps its absolute paths in a plan that an earlier release saved', async () => {
    const { answers } = await runScript(writeProject('saved'), { ...script, settings: { relativeStacks: false } });
    expect(answers[0]).toContain('/saved/server.mjs:2:');
  });
});

describe('the instances of a second service', () => {
  const web = { entry: writeService(serving()) };
  const migrate = "for (let i = 0; i < 30; i++) await fetch('https://db.example/' + process.env.HOSTNAME).then((answer) => answer.text());";

  async function countTurns(stock: object, settings = {}): Promise<number> {
    let paths: readonly string[] = [];
    await runScript(
      {
        services: { web, stock: { nodes: 2, ...stock } },
        hosts: { 'https://db.example': () => new Promise((done) => setTimeout(() => done(new Response('done')), 5)) },
        check({ hosts }) {
          paths = hosts['https://db.example']?.map(({ path }) => path) ?? [];
        },
      },
      { ...script, settings },
    );
    return paths.filter((path, i) => path !== paths[i - 1]).length;
  }

  it('start one after the other if they have a port', async () => {
    const pause = 'await new Promise((done) => setTimeout(done, 200));';
    const stock = { entry: writeService(`(async () => { ${pause} ${migrate} ${serving()} })();`), port: 8080 };
    expect(await countTurns(stock)).toBe(2);
    expect(await countTurns(stock, { awaitsStartUp: false })).toBeGreaterThan(2);
  });

  it('start one after the other if they are workers', async () => {
    const entry = writeService(`(async () => { ${migrate} setInterval(() => {}, 1000); })();`);
    expect(await countTurns({ entry, port: null })).toBe(2);
  });
});
