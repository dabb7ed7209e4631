/** Runs the documented commands in a fresh clone, and compares each result with shown-results.ts. This file takes minutes. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { doctor, systems } from '../../src/clusters/adapters/index.ts';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { openEventStore } from '../../src/libraries/event-store/index.ts';
import { root } from '../../tools/modules.ts';
import { byLevel } from '../support/level.ts';
import { type ShownResult, shownResults } from './shown-results.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-shown-'));
const clone = join(folder, 'lightcone');
const ports = loopbackPorts();

const operations = [
  { process: 0, type: 'invoke', f: 'txn', value: [['append', 'x', 1]] },
  { process: 0, type: 'ok', f: 'txn', value: [['append', 'x', 1]] },
  { process: 1, type: 'invoke', f: 'txn', value: [['r', 'x', null]] },
  { process: 1, type: 'ok', f: 'txn', value: [['r', 'x', [1]]] },
];
const history = [
  '{:process 0 :type :invoke :f :txn :value [[:append :x 1]]}',
  '{:process 0 :type :ok :f :txn :value [[:append :x 1]]}',
  '{:process 1 :type :invoke :f :txn :value [[:r :x nil]]}',
  '{:process 1 :type :ok :f :txn :value [[:r :x [1]]]}',
].join('\n');
/** A read that misses an acknowledged write. */
const jepsenLog = ['0\t:invoke\t:write\t3', '0\t:ok\t:write\t3', '1\t:invoke\t:read\tnil', '1\t:ok\t:read\tnil']
  .map((line) => `INFO  jepsen.util - ${line}\n`)
  .join('');

const kubernetesNode = (zone: string) => ({
  metadata: { name: `node-${zone}`, labels: { 'topology.kubernetes.io/region': 'eu', 'topology.kubernetes.io/zone': `eu-${zone}` } },
});

/** Writes the files that the pages leave to the reader. */
async function writeInputs(): Promise<void> {
  const write = (path: string, text: string | Uint8Array): void => {
    mkdirSync(dirname(join(clone, path)), { recursive: true });
    writeFileSync(join(clone, path), text);
  };
  for (const path of ['report/history.edn', 'store/latest/history.edn']) write(path, history);
  write('history.json', JSON.stringify(operations));
  write('jepsen.log.gz', gzipSync(jepsenLog));
  write('nodes.json', JSON.stringify({ items: ['a', 'b', 'c'].map(kubernetesNode) }));
  const [, copies = ''] = /```ts\n([\s\S]*?)```/.exec(readFileSync(join(root, 'docs/guides/your-own-protocol.md'), 'utf8')) ?? [];
  write('copies.ts', copies);
  // Not the file of `watch init`, which names every server of this machine: only a port of our own may be contacted.
  write('watch.yaml', `watch: 1\nclusters: { orders: { servers: [postgres://127.0.0.1:${await ports.take()}] } }`);
  const bank = openEventStore(join(clone, 'bank.db'), { now: () => Date.parse('2026-12-20T12:00Z') });
  await bank.append('bank', [{ type: 'Opened', data: { account: 'ann' }, tags: ['ann'] }]);
  await bank.close();
}

beforeAll(async () => {
  // PostgreSQL runs as a user of its own, who must get to the run's folder.
  chmodSync(folder, 0o755);
  expect(spawnSync('git', ['clone', '--quiet', root, clone]).status).toBe(0);
  // As `npm ci` leaves it: nothing is built.
  symlinkSync(join(root, 'node_modules'), join(clone, 'node_modules'));
  await writeInputs();
});
afterAll(async () => {
  await ports.close();
  rmSync(folder, { recursive: true, force: true });
});

interface Ended {
  readonly code: number | null;
  /** Both streams. */
  readonly output: string;
}

/** The words of the command, with each of `options` (`--name value ...`) replaced or added. */
function withOptions(command: string, options = ''): string[] {
  const words = command.split(' ');
  for (const [, name = '', value = ''] of options.matchAll(/(--\S+) (\S+)/g))
    if (words.includes(name)) words[words.indexOf(name) + 1] = value;
    else words.push(name, value);
  return words;
}

/**
 * The default time limit of a search would make its verdict depend on the machine. Two kinds of search need their own `--seeds` in
 * shown-results.ts: a pass without `operations`, which has nothing to cover, and a finding of the comparison, which does not end the seeds.
 */
function withoutTimeLimit(words: string[], code: number): string[] {
  const isTimed = words[0] === 'simulate' && !words.some((word) => /^--(seeds?|until|scenario|explore)$/.test(word));
  if (!isTimed) return words;
  return [...words, ...(code === 1 ? ['--seeds', '2000'] : ['--until', 'covered'])];
}

/** In CI the other tests keep the cores busy, and each further thread would load the sources again. */
function inOneThread(words: string[]): string[] {
  const isSearch = words[0] === 'simulate' && !words.some((word) => /^--(seed|scenario|explore|parallel)$/.test(word));
  return byLevel({ test: isSearch, all: false }) ? [...words, '--parallel', '1'] : words;
}

async function execute(command: string, shown: ShownResult): Promise<Ended> {
  const { after, cwd = '.', ci, all, code: expected, skipsShrinkingInCi } = shown;
  if (after !== undefined) await resultOf(after);
  const directory = join(clone, cwd);
  mkdirSync(directory, { recursive: true });
  const words = inOneThread(withoutTimeLimit(withOptions(command, byLevel({ test: ci || undefined, all })), expected));
  const child = spawn(process.execPath, [join(clone, 'bin', 'lightcone.js'), ...words], {
    cwd: directory,
    env: {
      ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^(LIGHTCONE|GITHUB)_/.test(name))),
      // If the compared line describes the shrunk run, a slow machine must not cut the shrinking short.
      ...(!skipsShrinkingInCi && { LIGHTCONE_SHRINK_SECONDS: '3600' }),
      ...(byLevel({ test: skipsShrinkingInCi, all: false }) && { LIGHTCONE_SHRINK_SECONDS: '0' }),
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  const [code] = await once(child, 'close');
  return { code, output };
}

const started = new Map<string, Promise<Ended>>();

/** Each command runs once, however many pages show it and however many commands build on it. */
function resultOf(command: string): Promise<Ended> {
  const expected = shownResults[command];
  if (expected === undefined) throw new Error(`shown-results.ts has no command "${command}"`);
  const ended = started.get(command) ?? execute(command, expected);
  started.set(command, ended);
  return ended;
}

/** The line that a run on real processes must print with each exit code. A crash prints none of them. */
const verdictLines: { readonly [code: number]: RegExp } = { 0: /^PASS: /m, 1: /^FAIL: /m, 3: /^UNKNOWN: /m };

const commandsOfLevel = Object.entries(shownResults).filter(([, { ci }]) => byLevel({ test: ci !== false, all: true }));

describe('in a fresh clone, after `npm ci` alone', () => {
  for (const [command, expected] of commandsOfLevel)
    it.concurrent(command, async ({ expect, skip }) => {
      const needed = Object.values(systems).filter(
        ({ name }) => command === 'doctor' || new RegExp(`^(check|validate) ${name}`).test(command),
      );
      const missing = doctor(needed).filter((diagnosis) => diagnosis.missing.length > 0);
      if (missing.length > 0) skip(`not installed: ${missing.map(({ system }) => system).join(', ')}`);
      const { code, output } = await resultOf(command);
      if (command.includes('--links namespaces') && code === 5 && /packages? .*nftables/.test(output))
        skip('network namespaces need root and nftables');
      const byChance = byLevel({ test: expected.byChance, all: undefined }) ?? [];
      if (code !== null && byChance.includes(code)) {
        expect(output).toMatch(verdictLines[code] as RegExp);
        expect(output).toMatch(/^ +[\d,]+ operations: [\d,]+ acknowledged|^Campaign \S+: \d+ of \d+ runs of /m);
      } else {
        expect(code, output).toBe(expected.code);
        expect(output).toMatch(expected.prints);
      }
      if (expected.writes !== undefined) expect(statSync(join(clone, expected.cwd ?? '.', expected.writes)).size).toBeGreaterThan(0);
    });
});
