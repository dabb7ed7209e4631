import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { root } from '../tools/modules.ts';
import { Browser, browserMissing } from './browser.ts';
import { startCommand } from './testing-command.ts';
import { complaintsOf, shows, textOf } from './testing-lab.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-exercises-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const run = (command: string) => startCommand(command, folder).ended;
const solution = (name: string): string => join(root, 'examples', 'exercises', 'solutions', `${name}.ts`);

async function inLab(browser: Browser, command: string, look: (page: Page) => Promise<void>): Promise<void> {
  const lab = startCommand(`${command} --port 0 --no-open`, folder);
  try {
    const url = await vi.waitUntil(() => /http:\S+/.exec(lab.out())?.[0], { timeout: 100_000 });
    const { page, trouble } = await browser.open(url);
    await look(page);
    expect([...(await complaintsOf(page)), ...trouble]).toEqual([]);
  } finally {
    lab.child.kill('SIGINT');
    expect((await lab.ended).err).not.toMatch(/differs|LC_/);
  }
}

describe.skipIf(browserMissing)('an exercise from the command line to the lab (needs Chromium)', { timeout: 240_000 }, () => {
  it.each([
    ['cart', 'but the other way round'],
    ['election', 'heard from only 1 of 5 nodes'],
    ['bank', 'although ann has 50'],
  ])('the failure of the %s opens in the lab, and its solution in the playground', async (name, headline) => {
    const browser = await Browser.launch();
    onTestFinished(() => browser.close());
    expect((await run(`init exercise ${name}`)).code).toBe(0);
    const { code, out } = await run(`simulate ./lightcone/${name}.ts`);
    expect(code).toBe(1);
    await inLab(browser, /npx lightcone (lab .*)/.exec(out)?.[1] ?? out, (page) => shows(page, 'h1', headline));
    await inLab(browser, `lab ${solution(name)}`, async (page) => {
      await page.getByRole('slider').press('End');
      await shows(page, '.clock', '6.000 s');
      expect(await textOf(page, '.verdict')).toMatch(/No rule broken/);
    });
    appendFileSync(join(folder, 'lightcone', `${name}.ts`), '// My work.\n');
    expect((await run(`init exercise ${name}`)).err).toMatch(/^LC_FILE_EXISTS/);
  });

  it('a failure that takes days of simulated time opens in the lab', async () => {
    const browser = await Browser.launch();
    onTestFinished(() => browser.close());
    const recent = 'history.filter(({ atMs }) => atMs > history.at(-1).atMs - 864e5).some';
    writeFileSync(join(folder, 'forgetful.mts'), readFileSync(solution('bank'), 'utf8').replace('history.some', recent));
    const { out } = await run('simulate ./forgetful.mts');
    await inLab(browser, /npx lightcone (lab .*)/.exec(out)?.[1] ?? out, (page) => shows(page, 'h1', 'was booked twice'));
  });
});

it('a solution passes with exit code 0, and says so as JSON', async () => {
  const { code, out } = await run(`simulate ${solution('bank')} --json`);
  expect([code, JSON.parse(out)]).toMatchObject([0, { verdict: 'pass', stages: new Array(5).fill({ verdict: 'pass' }) }]);
});

it('the stage’s hint is not printed for an invalid argument', async () => {
  writeFileSync(join(folder, 'slip.mts'), readFileSync(solution('election'), 'utf8').replace('setTimer(100)', 'setTimer(-1)'));
  const { out } = await run('simulate ./slip.mts');
  expect(out).toContain('calls setTimer(-1)');
  expect(out).not.toContain('Hint:');
});

it('the JSON of a failure is printed although the code logs and the run cannot be saved', async () => {
  const project = mkdtempSync(join(folder, 'project-'));
  await startCommand('init exercise cart', project).ended;
  const path = join(project, 'lightcone', 'cart.ts');
  writeFileSync(path, readFileSync(path, 'utf8').replace('empty: () =>', "empty: () => console.log('a new cart') ??"));
  writeFileSync(join(project, '.lightcone'), '');
  const { code, out, err } = await startCommand('simulate ./lightcone/cart.ts --json', project).ended;
  expect(err).toMatch(/a new cart[\s\S]*The run is not saved for the lab/);
  expect([code, JSON.parse(out)]).toMatchObject([1, { violation: { invariant: 'commutative' } }]);
});

it.each([
  [`validate ${solution('cart')}`, 'is an exercise: grade it with'],
  ['init exercise raft', 'there is no exercise "raft"'],
  [`simulate ${solution('cart')} --nodes 3`, 'leave --nodes out'],
])('%s is refused', async (command, sentence) => {
  expect(await run(command)).toMatchObject({ code: 2, err: expect.stringContaining(sentence) });
});

it('init exercise without a name still means a folder, and lists the exercises', async () => {
  expect(await run('init exercise')).toMatchObject({
    code: 0,
    out: expect.stringMatching(/cart, election, bank[\s\S]*Next, in exercise: .*my-system\.ts/),
  });
});
