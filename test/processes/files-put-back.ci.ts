/** What an experiment finds of the files that earlier experiments have written. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { openRunner, Session } from '../../src/services/real-runner/testing.ts';
import { programIn, shop, writeProject } from './projects.ts';

/** Sends one request in each of four experiments. `handler` is the body of a function that returns the answer. */
async function runExperiments(onStart: string, handler: string, fields: (folder: string) => object = () => ({}), isFenced = true) {
  const folder = writeProject({
    count: '0',
    'server.cjs': `const fs = require('node:fs'); let failure = 500; ${onStart}
require('node:http').createServer((_, response) => {
  try { response.end(JSON.stringify((() => { ${handler} })())); } catch { response.writeHead(failure).end('"failed"'); }
}).listen(process.env.PORT);`,
  });
  const notices: string[] = [];
  const program = programIn(folder, { entry: './server.cjs', nodes: 1, operations: shop.operations, ...fields(folder) }, isFenced);
  const session = new Session(program, { isFenced, onNotice: (text) => notices.push(text.replace(folder, '.')) });
  try {
    const runner = await openRunner(session);
    const answers = [];
    for (let i = 0; i < 4; i++) {
      const calls = [{ operation: 'buy', id: 1, variant: 0, instance: 0, settleMs: 0 }];
      const experiment = { prefix: [], calls, schedule: { kind: 'serial', turns: [{ id: 1 }] }, settleMs: 0, probes: [] } as const;
      answers.push((await runner.reply({ experiment, processes: 'any' })).outcome?.answers[0]?.body);
    }
    expect([readdirSync(folder), readFileSync(join(folder, 'count'), 'utf8')]).toEqual([['count', 'server.cjs'], '0']);
    return { answers, notices, starts: session.deployment.startCount };
  } finally {
    await session.close();
  }
}

const fourTimes = (answer: unknown) => Array(4).fill(answer);

describe.skipIf(whyNoFence() !== null)('between experiments (needs the fence)', { timeout: 180_000 }, () => {
  it('an upload is removed without a restart, and a cache is built once', async () => {
    const handler = `if (!fs.existsSync('.cache/page')) { builds++; fs.mkdirSync('.cache'); fs.writeFileSync('.cache/page', ''); }
      fs.mkdirSync('uploads'); fs.renameSync('count', 'uploads/1'); require('node:child_process').execSync('mkfifo uploads/pipe'); return { builds };`;
    expect(await runExperiments('let builds = 0;', handler)).toEqual({ answers: fourTimes({ builds: 1 }), notices: [], starts: 1 });
  });

  it('a file that the service keeps open for updates is put back with a restart', async () => {
    const onStart = "const file = fs.openSync('count', 'r+'); let count = Number(fs.readFileSync('count'));";
    expect(await runExperiments(onStart, 'fs.writeSync(file, String(++count), 0); return { count };')).toEqual({
      answers: fourTimes({ count: 1 }),
      notices: [expect.stringContaining('./count can be put back only with a restart')],
      starts: 4,
    });
  });

  it("the metrics file of Prometheus' client causes no restart", async () => {
    const onStart = "const file = fs.openSync('counter_' + process.pid + '.db', 'w+'); let count = 0;";
    const handler = 'fs.writeSync(file, String(++count), 0); return {};';
    expect(await runExperiments(onStart, handler)).toEqual({ answers: fourTimes({}), notices: [], starts: 1 });
  });

  it('a service that refuses the pid file of its earlier process starts again from the original files', async () => {
    const onStart = "fs.writeFileSync('pid', '', { flag: 'wx' }); const file = fs.openSync('count', 'r+');";
    expect((await runExperiments(onStart, "fs.writeSync(file, '1'); return {};")).answers).toEqual(fourTimes({}));
  });

  it('the temporary folder of a restarted service is kept, and does not force another restart', async () => {
    const server = `const fs = require('node:fs'); const folder = fs.mkdtempSync('work-');
require('node:http').createServer((_, response) => response.end(String(fs.existsSync(folder)))).listen(process.env.PORT);`;
    const program = programIn(writeProject({ 'server.cjs': server }), { entry: './server.cjs', nodes: 1, operations: shop.operations });
    const session = new Session(program, { isFenced: true });
    onTestFinished(() => session.close());
    const runner = await openRunner(session);
    const calls = [{ operation: 'buy', id: 1, variant: 0, instance: 0, settleMs: 0 }];
    const experiment = { prefix: [], calls, schedule: { kind: 'serial', turns: [{ id: 1 }] }, settleMs: 0, probes: [] } as const;
    for (const processes of ['any', 'own'] as const) await runner.reply({ experiment, processes });
    expect([session.deployment.startCount, await session.deployment.fileStates.needsRestartToRewind()]).toEqual([2, false]);
    await session.rewind(false);
    expect((await runner.reply({ experiment, processes: 'any' })).outcome?.answers[0]?.body).toBe(true);
    expect(session.deployment.startCount).toBe(2);
  });

  it('a write through shared memory is put back, although it leaves the times of the file alone', async () => {
    const script = `import http.server, mmap, os
count = mmap.mmap(os.open("count", os.O_RDWR), 1)
count[0] = count[0]
class Handler(http.server.BaseHTTPRequestHandler):
  def do_POST(self):
    count[0] += 1
    self.send_response(200); self.end_headers(); self.wfile.write(b"[" + count[:] + b"]")
http.server.HTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()`;
    const { answers } = await runExperiments('', '', () => ({ entry: undefined, command: `python3 -c '${script}'` }));
    expect(answers).toEqual(fourTimes([1]));
  });

  it.each([500, 400])('a service that remembers a folder that it has made does not answer %i for its removal', async (status) => {
    const handler =
      "if (!hasFolder) fs.mkdirSync('uploads'); hasFolder = true; fs.writeFileSync('uploads/1', '', { flag: 'wx' }); return {};";
    expect((await runExperiments(`let hasFolder = false; failure = ${status};`, handler)).answers).toEqual(fourTimes({}));
  });

  it("the definition's functions, its commands and its env file share the private files", async () => {
    const fields = (folder: string) => ({
      setup: [() => writeFileSync(join(folder, 'count'), '7'), { command: 'cp count copy' }],
      env: ({ folder: data }: { folder: string }) => ({ COUNT: readFileSync(join(folder, 'count'), 'utf8'), DATA: data }),
      prepare: () => writeFileSync(join(folder, 'prepared'), readFileSync(join(folder, 'copy'))),
    });
    const { answers } = await runExperiments('', "return [process.env.COUNT, fs.readFileSync('prepared', 'utf8')];", fields);
    expect(answers).toEqual(fourTimes(['7', '7']));
  });
});

it('without the fence, $DATA_DIR is put back', { timeout: 60_000 }, async () => {
  const handler = "fs.appendFileSync(file, '+'); return [fs.readFileSync(file, 'utf8')];";
  const { answers } = await runExperiments(
    "const file = process.env.DATA_DIR + '/a'; fs.writeFileSync(file, '0');",
    handler,
    undefined,
    false,
  );
  expect(answers).toEqual(fourTimes(['0+']));
});
