/** A simulated run does not depend on the process or the machine that runs it. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { createFolder, folder, ownEnvironment, run, store } from '../testing.ts';

afterAll(createFolder());

/** Prints all that Node.js tells of the machine, of its user, of where it stands and of the process. */
const curious = `import fs from 'node:fs';
import os from 'node:os';
import { createServer } from 'node:http';
import * as named from 'node:process';
import v8 from 'node:v8';
const summer = new Date(Date.UTC(2030, 6, 4, 22, 30));
const called = (owner, names) => names.map((name) => typeof owner[name] === 'function' ? owner[name]() : owner[name]);
const told = () => [
  called(summer, ['getHours', 'getTimezoneOffset', 'toString', 'toLocaleString', 'toLocaleDateString']),
  [Date(), new Date(2030, 0, 1).getTime(), Date.parse('2030-01-01T00:00'), new Date(summer).setHours(3)],
  ['DateTimeFormat', 'NumberFormat', 'Collator', 'PluralRules', 'ListFormat'].map((name) => new Intl[name]().resolvedOptions()),
  [(1234.5).toLocaleString(), 1234n.toLocaleString(), [1234.5, summer].toLocaleString(), ['z', 'ä'].sort((a, b) => a.localeCompare(b))],
  called(os, Object.keys(os).filter((name) => name !== 'setPriority')),
  called(process, ['pid', 'ppid', 'title', 'argv', 'execArgv', 'env', 'hrtime', 'uptime', 'memoryUsage', 'cpuUsage', 'resourceUsage']),
  ['pid', 'ppid', 'argv', 'execArgv', 'stdin', 'stdout', 'stderr', 'exit'].map((name) => named[name] === process[name]),
  [process.stdout.isTTY, process.getuid(), process.umask(), process.report.getReport().header.host],
  [performance.now(), performance.timeOrigin, performance.toJSON(), v8.getHeapStatistics()],
  [navigator.language, navigator.languages, navigator.hardwareConcurrency],
  ['self/status', 'self/stat', 'self/limits', 'meminfo', 'cpuinfo', 'loadavg', 'uptime'].map((name) => fs.readFileSync('/proc/' + name, 'utf8')),
  [fs.readdirSync('/proc/self/fd'), fs.existsSync('/sys/fs/cgroup'), fs.readFileSync('/etc/hostname', 'utf8')],
  fs.readSync(fs.openSync('/dev/urandom'), bytes) && bytes.toString('hex'),
];
const bytes = Buffer.alloc(8);
createServer((_, response) => response.end(JSON.stringify(told()))).listen(process.env.PORT);
`;

it('a service finds the same machine, place and language, whoever runs it', () => {
  const [entry, main] = ['curious.mjs', 'main.mjs'].map((name) => fileURLToPath(new URL(name, folder))) as [string, string];
  writeFileSync(entry, curious);
  writeFileSync(
    main,
    `import { simulateProgram } from ${JSON.stringify(new URL('../index.ts', import.meta.url).href)};
    console.log(await simulateProgram({ entry: ${JSON.stringify(entry)} }, async (sim) => (await fetch(sim.url('n1'))).text()));`,
  );
  const toldOn = (env: { readonly [name: string]: string }, ...options: readonly string[]): string =>
    execFileSync(process.execPath, [...options, main], { encoding: 'utf8', env: { ...ownEnvironment, ...env } });
  const first = toldOn({ TZ: 'UTC', LANG: 'C', HOSTNAME: 'a' });
  expect(first).toContain('"timeZone":"UTC"');
  expect(toldOn({ TZ: 'Asia/Kolkata', LC_ALL: 'de_DE.UTF-8', HOSTNAME: 'b', HOME: '/tmp' }, '--title=other')).toBe(first);
});

it('a run is the same in Vitest and in a process of its own, to the byte', async () => {
  const what = `Math.random(), Date.now(), crypto.randomUUID(), process.pid, os.hostname(), os.freemem(), process.memoryUsage().rss,
    performance.timeOrigin, performance.mark('a').startTime, performance.measure('b', 'a').duration,
    new Intl.DateTimeFormat('en', { timeStyle: 'full' }).format(), JSON.stringify(os.networkInterfaces()), new Error('why').stack.replaceAll(import.meta.url, '')`;
  const source = `import os from 'node:os';${store(`response.setHeader('x', encodeURIComponent([${what}].join()));`)}`;
  const { hash } = await run('same.mjs', source, { nodes: 2, seed: 11, faults: ['partition'] });
  const program = `import { createFolder, run } from ${JSON.stringify(new URL('../testing.ts', import.meta.url).href)};
    const removeFolder = createFolder();
    console.log((await run('same.mjs', ${JSON.stringify(source)}, { nodes: 2, seed: 11, faults: ['partition'] })).hash);
    removeFolder();`;
  const alone = fileURLToPath(new URL('alone.mjs', folder));
  writeFileSync(alone, program);
  const printed = execFileSync(process.execPath, [alone], { encoding: 'utf8', env: ownEnvironment });
  expect(printed.trim()).toBe(hash);
});
