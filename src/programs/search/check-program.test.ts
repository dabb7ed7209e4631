import { writeFileSync } from 'node:fs';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { type CheckProgramOptions, checkProgram } from '../index.ts';
import { createFolder, folder, store } from '../testing.ts';

afterAll(createFolder());

/** Clients as they are written in a hurry: they look at no status. */
const inAHurry: Pick<CheckProgramOptions, 'model' | 'write' | 'read'> = {
  model: 'kv',
  write: (url, key, value) => fetch(`${url}/${key}`, { method: 'PUT', body: JSON.stringify(value) }),
  read: async (url, key) => (await fetch(`${url}/${key}`)).json(),
};

const service = (name: string, source: string): URL => {
  const entry = new URL(name, folder);
  writeFileSync(entry, source);
  return entry;
};
const forgetful = service('forgetful.mjs', store("if (request.method === 'GET' && !values.has(request.url)) response.statusCode = 404;"));

describe('checkProgram', () => {
  it('throws the contradiction, the fault that is enough, the last messages, and the line that repeats them', async () => {
    const checked = checkProgram({ ...inAHurry, entry: forgetful, nodes: 1, faults: ['kill'] });
    const { message, stack } = (await checked.catch((error: unknown) => error)) as Error;
    expect(message).toMatch(/^linearizability: n1 read \d=null at .* after write \d=\d+ was acknowledged to p\d/);
    expect(message).toMatch(/^Faults that are enough:\n {2}\d+\.\d ms {2}n1: killed/m);
    expect(message).toMatch(/● PUT \/\d \d+/);
    const [, seed] =
      /Seed (\d+), Node\.js v24\.\S+; again: LIGHTCONE_SEED=\d+ npx vitest run src\/programs\/search\/check-program\.test\.ts$/.exec(
        message,
      ) ?? ['none'];
    expect(message).toMatch(/^The fault: n1: killed/m);
    expect(stack).toMatch(/^ *at .*check-program\.test\.ts/m);

    // The simulator has replaced `console.error` by now, and that is what has to be put back.
    const [printed, { error }] = [[] as string[], console];
    Object.assign(console, { error: (text: string) => printed.push(text) });
    onTestFinished(() => void Object.assign(console, { error }));
    process.env.LIGHTCONE_SEED = seed;
    onTestFinished(() => void delete process.env.LIGHTCONE_SEED);
    await expect(checkProgram({ ...inAHurry, entry: forgetful, nodes: 1, faults: ['kill'] })).rejects.toThrow(message);
    expect(printed).toEqual([expect.stringMatching(/^Lightcone found a violation, .*: linearizability: .*\nSeed \d+, .*LIGHTCONE_SEED=/)]);
  });

  it('resolves where no seed breaks the promise', async () => {
    const { runs, acknowledged } = await checkProgram({ ...inAHurry, entry: forgetful, nodes: 1, faults: [], seed: 7, seeds: 2 });
    expect([runs, acknowledged > 100]).toEqual([2, true]);
  });

  it("stops within Vitest's timeout and says how many seeds it covered, unless `seeds` is given", async () => {
    const { config } = Reflect.get(globalThis, '__vitest_worker__') as { config: { testTimeout: number } };
    const [{ testTimeout }, { info }] = [config, console];
    const printed: string[] = [];
    onTestFinished(() => {
      config.testTimeout = testTimeout;
      console.info = info;
    });
    config.testTimeout = 0.003;
    console.info = (text: string) => printed.push(text);
    const program = { ...inAHurry, entry: forgetful, nodes: 1, faults: [] };
    expect([(await checkProgram(program)).runs, (await checkProgram({ ...program, seeds: 2 })).runs]).toEqual([1, 2]);
    expect(printed).toEqual([
      'Lightcone: 1 of 200 seeds passed; the time limit of 0.000001 s ended the search. `seeds: 200` runs them all',
    ]);
  });

  it.each([
    ['the text of an error is no value', "response.statusCode = 503; return response.end('null');", 'HTTP_503'],
    ['to find nothing is no test', "response.statusCode = 404; return response.end('null');", 'HTTP_404'],
  ])('has tested nothing where no write was taken: %s', async (_, answer, code) => {
    const refuses = service(`${code}.mjs`, store(`console.error(new Error('what?')); ${answer}`));
    await expect(checkProgram({ ...inAHurry, entry: refuses, nodes: 1, faults: [] })).rejects.toThrow(
      `Nothing was tested: no write was acknowledged, but ended with ${code}: does \`write\` ask for what the service offers? It printed: Error: what?\n`,
    );
  });

  it('keeps nodes whose names stand in the environment of the program', async () => {
    const told = store("if (request.method === 'PUT') await fetch('http://' + process.env.OTHER + ':' + process.env.PORT);");
    const entry = service('told.mjs', told);
    await expect(checkProgram({ ...inAHurry, entry, nodes: 2, env: { OTHER: 'n2' }, faults: [], seeds: 1 })).rejects.toThrow(
      /^linearizability: /,
    );
  });

  it.each([
    [{ seeds: 0 }, '`seeds` must be a whole number from 1 to 4294967295, not 0'],
    [{ seed: -1 }, '`seed` must be a whole number from 0 to 4294967295, not -1'],
    [{ entry: './absent.ts' }, 'checkProgram: `entry` ./absent.ts cannot be read: there is no such file'],
  ])('refuses %j', async (wrong, sentence) => {
    await expect(checkProgram({ ...inAHurry, entry: forgetful, ...wrong })).rejects.toThrow(sentence);
  });
});
