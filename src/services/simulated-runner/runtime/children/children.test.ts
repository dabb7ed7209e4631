import { existsSync } from 'node:fs';
import { afterAll, describe, expect, it } from 'vitest';
import { CHILDREN, childCases } from '../../testing/child-cases.ts';
import { answersOf, createFolder, folder } from '../../testing.ts';
import { untestedInLatestRun } from '../container/untested.ts';

afterAll(createFolder());

const loggedBy = async (body: string): Promise<unknown> => (await answersOf(CHILDREN, `${body};\nreturn logged;`))[0];

// `as-on-node.campaign.ts` compares all cases with real Node.js.
it.each([
  ['connections go to the workers in turn', ["[ '1' ]", "[ '2' ]", "[ '1' ]", "[ '2' ]", expect.stringContaining('ECONNREFUSED')]],
  ['a connection is passed to a child with its unread data', ["[ 'got early' ]"]],
  ['a grandchild outlives its parent', ["[ 'exit' ]", "[ [ 'child\\ngrandchild\\n', '', [ 0, null ] ] ]"]],
])('%s', async (title, expected) => {
  expect(await loggedBy(childCases[title] as string)).toEqual(expected);
});

describe('a child process', () => {
  it.each([
    ['a file', "fs.writeFileSync(process.env.FILE, 'x')"],
    ['the SQLite database shared', "new (await import('node:sqlite')).DatabaseSync(process.env.FILE); await sleep(100)"],
  ])('that shares %s leaves its synchronous races untested', async (what, body) => {
    await loggedBy(`await Promise.all([1, 2].map(() => run(async () => { ${body}; }, { env: { FILE: folder + '/shared' } })))`);
    expect(untestedInLatestRun()).toEqual([expect.stringContaining(`races between synchronous calls on ${what},`)]);
  });

  it('cannot signal a real process or write a real file', async () => {
    const real = new URL('written-by-child', folder);
    const child = `() => { fs.writeFileSync(new URL('${real}'), 'x');
      const real = [${process.pid}, ${process.ppid}, 1].find((pid) => pid !== process.pid && pid !== process.ppid);
      try { process.kill(real, 0); } catch ({ code }) { process.send(code); } }`;
    expect(await loggedBy(`await run(${child}); log(fs.existsSync(new URL('${real}')))`)).toEqual([
      "[ 'message', 'ESRCH' ]",
      "[ 'exit', 0, null ]",
      "[ 'close', 0, null ]",
      '[ true ]',
    ]);
    expect(existsSync(real)).toBe(false);
  });

  it.each([
    ['n1/child1-1 uses a child process (true)', "await run(() => { spawn('true'); })"],
    ['n1/child1-1 uses the address 127.0.0.9:1', "await run(() => { net.connect(1, '127.0.0.9'); })"],
    ['n1 uses more than 64 child processes and threads on one node', "for (;;) spawn('node', ['-e', '0'])"],
    ['n1 uses a shell command that does more than start node', "exec('node -v | cat')"],
    ['n1 uses a child process with more than the three standard streams', "spawn('node', ['-v'], { stdio: [0, 1, 2, 'pipe'] })"],
    ['n1 uses node without a file or `-e`', "spawn('node')"],
    ['n1/node-1 uses a blocking read of its standard input', "await output(spawn('node', ['-e', 'fs.readFileSync(0)']))"],
  ])('is refused: %s', async (what, body) => {
    await expect(loggedBy(body)).rejects.toThrow(`${what}, which is not simulated`);
  });
});
