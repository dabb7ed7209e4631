/** Items to review in each output. The comparison is real, but its result gets one more item, so no test depends on an excuse. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import type { OperationContext } from '../../services/definition/index.ts';
import { Comparison } from '../../services/race-search/index.ts';
import { checkProgram } from '../../services/simulated-runner/index.ts';
import { readFindingsPage } from '../findings/page/testing.ts';
import { rerunOf, runInProcess } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-review-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const path = (name: string): string => join(folder, name);
const read = (name: string): string => readFileSync(path(name), 'utf8');

const SECRET = 'Zq7kW9xLm2RtVb4Hn6Jc8Pd';
const NAME = 'race:add+add:notes:second';
const ITEM = { name: NAME, summary: `a row <b>\u001b${SECRET}`, excuse: 'log', reason: 'it looks like a log' };
const LINE = `${NAME}: a row <b> [redacted] (may be harmless: it looks like a log)`;
const SECTION = `To review:\n  ${LINE}\nTo silence an item, add its name to \`accept\` in the definition, or its table to \`ignore\`; `;

const { get: realResult } = Object.getOwnPropertyDescriptor(Comparison.prototype, 'result') as PropertyDescriptor;
vi.spyOn(Comparison.prototype, 'result', 'get').mockImplementation(function (this: Comparison) {
  return { ...realResult?.call(this), review: [ITEM] };
});

writeFileSync(path('live.vars'), `API_KEY=${SECRET}\n`);
function serviceOf(name: string, add: string) {
  writeFileSync(
    path(`${name}-service.mjs`),
    `import { createServer } from 'node:http';
    let count = 0;
    const ask = () => fetch('https://rates.example/');
    createServer(async (request, response) => {
      if (request.method === 'POST') { ${add} }
      response.end(request.method === 'POST' ? '' : String(count));
    }).listen(process.env.PORT);`,
  );
  return { entry: path(`${name}-service.mjs`), execArgv: [`--env-file=${path('live.vars')}`], nodes: 1, faults: [] };
}
const correct = serviceOf('correct', 'await ask(); count++;');
const racing = serviceOf('racing', 'const seen = count; await ask(); count = seen + 1;');

function programOf(name: string, service: object): string {
  writeFileSync(
    path(name),
    `export default { ...${JSON.stringify(service)}, hosts: { 'https://rates.example': () => new Response() },
      operations: { add: ({ url }) => fetch(url, { method: 'POST' }), total: ({ url }) => fetch(url) } };`,
  );
  return `simulate ${path(name)}`;
}

it('a pass lists the items in the terminal, in JUnit and in HTML', async () => {
  const { code, out, err } = await runInProcess(
    `${programOf('pass.mjs', correct)} --seeds 1 --junit ${path('a.xml')} --html ${path('a.html')}`,
  );
  expect([code, err, out]).toEqual([0, '', expect.stringMatching(/^PASS .*; 1 to review$/m)]);
  expect(out).toContain(`${SECTION}--strict`);
  const escaped = LINE.replace('<b>', '&lt;b&gt;');
  expect(read('a.xml')).toContain(`<skipped message="To review: ${escaped}`);
  expect(read('a.html')).toContain(`PASS; 1 to review</h1>`);
  expect(readFindingsPage(read('a.html')).review).toMatchObject([{ name: NAME, summary: 'a row <b> [redacted]', reason: ITEM.reason }]);
});

it('--only takes the name of an item, JSON lists it, and `accept` settles it', async () => {
  const json = async (program: string) => JSON.parse((await runInProcess(`${program} --only ${NAME} --json`)).out);
  expect((await json(programOf('only.mjs', correct))).review).toMatchObject([{ name: NAME, aliases: [], excuse: 'log' }]);
  const accepted = await json(programOf('accepted.mjs', { ...correct, accept: { [NAME]: 'a log' } }));
  expect(accepted).toMatchObject({ review: [], accepted: [{ name: NAME }] });
});

it('a violation lists the items too, and its commands and its saved run keep --strict', async () => {
  const program = programOf('race.mjs', racing);
  const { code, out } = await runInProcess(`${program} --seeds 1 --strict --save ${path('b.json')} --html ${path('b.html')}`);
  expect([code, out, rerunOf(out)]).toEqual([1, expect.stringContaining(SECTION), expect.stringMatching(/--only .* --strict$/)]);
  expect(readFindingsPage(read('b.html'))).toMatchObject({ review: [{ name: NAME }], findings: [{ run: expect.any(String) }] });
  const saved = await runInProcess(`${program} --scenario ${path('b.json')}`);
  expect([saved.code, saved.out, rerunOf(saved.out)]).toEqual([1, expect.stringContaining(SECTION), expect.stringMatching(/--strict$/)]);
});

it('checkProgram prints and returns the items of a pass, and names them in its error', async () => {
  const info = vi.spyOn(console, 'info').mockImplementation(() => undefined);
  onTestFinished(() => info.mockRestore());
  const rest = {
    hosts: { 'https://rates.example': () => new Response() },
    operations: { add: ({ url }: OperationContext) => fetch(url, { method: 'POST' }), total: ({ url }: OperationContext) => fetch(url) },
    seeds: 1,
  };
  const { review } = await checkProgram({ ...correct, ...rest });
  expect(review).toEqual([{ ...ITEM, summary: 'a row <b>\u001b[redacted]' }]);
  expect(info).toHaveBeenCalledWith(expect.stringContaining(`passed; 1 to review\n${SECTION}\`strict: true\``));
  await expect(checkProgram({ ...racing, ...rest, strict: true })).rejects.toThrow(SECTION);
});

it('a protocol refuses --strict', async () => {
  expect(await runInProcess('simulate raft --strict')).toMatchObject({ code: 2, err: expect.stringContaining('--strict is for programs') });
});
