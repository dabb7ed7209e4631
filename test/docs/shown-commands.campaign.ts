import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openEventStore } from '../../src/events/index.ts';
import { loopbackPorts } from '../../src/nemesis/index.ts';
import { root } from '../../tools/modules.ts';
import { type ShownCommand, shownCommands } from './shown-commands.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-shown-'));
const clone = join(folder, 'lightcone');

const ownWatch = join(folder, 'own-watch.yaml');
const ports = loopbackPorts();

const history = [
  '{:process 0 :type :invoke :f :txn :value [[:append :x 1]]}',
  '{:process 0 :type :ok :f :txn :value [[:append :x 1]]}',
  '{:process 1 :type :invoke :f :txn :value [[:r :x nil]]}',
  '{:process 1 :type :ok :f :txn :value [[:r :x [1]]]}',
].join('\n');

/** The protocol that a guide begins with. */
const [, copies = ''] = /```ts\n([\s\S]*?)```/.exec(readFileSync(join(root, 'docs/guides/your-own-protocol.md'), 'utf8')) ?? [];

const kubernetesNode = (zone: string) => ({
  metadata: { name: `node-${zone}`, labels: { 'topology.kubernetes.io/region': 'eu', 'topology.kubernetes.io/zone': `eu-${zone}` } },
});

beforeAll(async () => {
  expect(spawnSync('git', ['clone', '--quiet', root, clone]).status).toBe(0);
  // As `npm ci` leaves it: nothing is built.
  symlinkSync(join(root, 'node_modules'), join(clone, 'node_modules'));
  writeFileSync(join(folder, 'history.edn'), history);
  writeFileSync(join(clone, 'nodes.json'), JSON.stringify({ items: ['a', 'b', 'c'].map(kubernetesNode) }));
  writeFileSync(join(clone, 'copies.ts'), copies);
  // `watch init` finds whatever runs on this machine, and only our own may be asked.
  writeFileSync(ownWatch, `watch: 1\nclusters: { orders: { servers: [postgres://127.0.0.1:${await ports.take()}] } }`);
  // What examples/bank writes; the commands of the guide build on each other.
  const bank = openEventStore(join(clone, 'bank.db'));
  await bank.append('bank', [{ type: 'Opened', data: { account: 'ann' }, tags: ['ann'] }]);
  await bank.close();
});
afterAll(async () => {
  await ports.close();
  rmSync(folder, { recursive: true, force: true });
});

/**
 * Addresses are those of somebody's cluster; a campaign that is continued has to be there, and an incident has to be recorded
 * (src/cli/watch/watch-outputs.test.ts does that); `events tail` and `gossip join` run until Ctrl-C (src/cli/gossip/gossip.test.ts).
 */
const runnable = ({ words }: ShownCommand): boolean =>
  !words.some((word) => /\d+\.\d+\.\d+\.\d+|^incident/.test(word)) && words[1] !== 'tail' && words[1] !== 'join';

/** What the pages leave to the reader, and less of what takes long. */
function shortened(page: string, words: readonly string[]): readonly string[] {
  if (words[0] === 'events' || words[0] === 'plan') return words;
  const scenario = join(clone, 'examples', 'scenarios', 'leader-cut-off.yaml');
  const program = join(clone, 'examples', 'my-program', 'program.mjs');
  const protocol = join(clone, 'examples', 'my-protocol', 'my-protocol.ts');
  const known: { readonly [word: string]: string } = {
    './my-system.ts': join(clone, 'examples', 'my-service', 'my-system.ts'),
    './program.mjs': program,
    'watch.yaml': ownWatch,
    './lightcone/program.mjs': program,
    './my-protocol.ts': protocol,
    './lightcone/my-protocol.ts': protocol,
  };
  const short = words.map((word, i) => {
    const before = words[i - 1];
    if (before === '--time') return '2s';
    if (before === '--html') return join(folder, `${page.replaceAll('/', '-')}.html`);
    if (before === '--save') return join(folder, `${page.replaceAll('/', '-')}.json`);
    if (before === '--runs') return '1';
    if (before === '--history' || /^(FILE|\S+\.(edn|json|jsonl|log)(\.gz)?)$/.test(word))
      return before === '--scenario' ? scenario : join(folder, 'history.edn');
    if (before === '--scenario' && word.endsWith('.yaml')) return word.includes('/') ? word : join(clone, dirname(page), word);
    return known[word] ?? word;
  });
  // The services of examples take seconds for ten seeds, and minutes for all of them.
  if (words[0] === 'simulate' && /\.(ts|mjs)$/.test(words[1] ?? '') && !words.some((word) => /^--(seeds?|scenario|explore)$/.test(word)))
    return [...short, '--seeds', '10'];
  // Thousands of seeds are for those who look for bugs; a mutant is found long before.
  if (words[0] === 'simulate' && !words.some((word) => /^--(seeds?|scenario|explore|mutant|until)$/.test(word)))
    return [...short, '--seeds', '30'];
  const long =
    words[0] === 'check' &&
    !words.some((word) => ['--history', '--time', '--scenario'].includes(word)) &&
    !/\.(edn|json|jsonl|log)/.test(short[1] ?? '');
  return long ? [...short, '--time', '2s'] : short;
}

describe('in a fresh clone, after `npm ci` alone', () => {
  it.each(shownCommands.filter(runnable))('$page: $words runs', ({ page, words }) => {
    const { status, stderr } = spawnSync('node', ['bin/lightcone.js', ...shortened(page, words)], {
      cwd: clone,
      env: Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('LIGHTCONE_'))),
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    // The kernel's packet filter is no part of what tests install: without it the command says which packages to get.
    if (words.includes('namespaces') && status === 5) return expect(stderr).toMatch(/packages? .*nftables/);
    // A verdict, whichever: neither bad input (2) nor a broken environment (5). Plans answer 4 if a need is not met.
    const verdicts = words[0] === 'plan' ? [0, 1, 4] : [0, 1, 3];
    expect([status, stderr.match(/^LC_.*$/m)?.[0]]).toEqual([expect.toSatisfy((code) => verdicts.includes(code as number)), undefined]);
  });
});
