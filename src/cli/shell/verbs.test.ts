import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { untilMs } from '../findings/search-options.ts';
import { rerunOf as again, runInProcess as lightcone, recordingIo } from '../testing.ts';
import { run } from './main.ts';
import { rerunCommand } from './rerun.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-verbs-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('lightcone simulate', () => {
  it('a correct Raft passes, and says what its runs reached', async () => {
    const { code, out } = await lightcone('simulate raft --seeds 5');
    expect([code, out]).toEqual([0, expect.stringMatching(/^PASS {4}no violation in 5 seeds/m)]);
    expect(out).toMatch(/reached: [a-z-]+ \d/);
    expect(again(out)).toBe('simulate raft --seeds 5');
  });

  it('begins where --seed says, for as many seeds or as long as was asked', async () => {
    const some = await lightcone('simulate raft --seed 4294967290 --seeds 6');
    expect([some.code, some.out]).toEqual([
      0,
      expect.stringMatching(/: seeds 4294967290 to 4294967295\. .*\nPASS {4}no violation in 6 seeds \(from 4294967290\)/),
    ]);
    expect(again(some.out)).toBe('simulate raft --seed 4294967290 --seeds 6');
    const one = await lightcone('simulate raft --seed 4294967290');
    expect([one.out, again(one.out)]).toEqual([expect.stringMatching(/: seed 4294967290\. /), 'simulate raft --seed 4294967290']);
    const timed = await lightcone('simulate raft --seed 77 --until 1ms');
    expect([timed.out, again(timed.out)]).toEqual([expect.stringMatching(/: seeds from 77 on\. /), 'simulate raft --seed 77']);
  });

  it.each(
    byLevel({ test: ['no-up-to-date-check', 'ack-before-persist'], all: ['double-vote', 'no-up-to-date-check', 'ack-before-persist'] }),
  )('finds %s, makes it small, and names the command that repeats it', async (mutant) => {
    const first = await lightcone(`simulate raft --mutant ${mutant}`);
    expect([first.code, first.out]).toEqual([1, expect.stringMatching(/^VIOLATION {2}[a-z-]+ at seed \d+, step [\d,]+/m)]);
    expect(first.out).toMatch(/^Shrunk to \d+ of \d+ nodes, \d+ of \d+ faults/m);
    const second = await lightcone(again(first.out));
    const violation = (out: string): string | undefined => /^VIOLATION {2}([a-z-]+ at seed \d+, step [\d,]+)/m.exec(out)?.[1];
    expect([second.code, violation(second.out)]).toEqual([1, violation(first.out)]);
  });

  it('liars leave somebody honest to be judged', async () => {
    const { code, err } = await lightcone('simulate pbft --nodes 4 --liars 4');
    expect([code, err]).toEqual([
      2,
      expect.stringMatching(/^LC_USAGE: --liars 4 of --nodes 4 leaves no honest node to check: take fewer$/m),
    ]);
  });

  it('lists the mutants, the three of the issue among them', async () => {
    const { code, out } = await lightcone('simulate raft --mutant list');
    expect(code).toBe(0);
    for (const id of ['double-vote', 'vote-not-persisted', 'no-up-to-date-check']) expect(out).toMatch(new RegExp(`^ {2}${id} +\\S`, 'm'));
  });

  it('explores small worlds, and tells the shortest way to what is broken', async () => {
    const { code, out } = await lightcone('simulate raft --explore --mutant double-vote');
    expect([code, out]).toEqual([1, expect.stringMatching(/^VIOLATION {2}election-safety, after \d+ actions:/m)]);
  });

  it('Ctrl-C says what was done so far', async () => {
    const io = recordingIo();
    io.interrupt();
    expect(await run(['simulate', 'raft', '--seeds', '1000'], io)).toBe(130);
    expect(io.outText()).toMatch(/^UNKNOWN interrupted; no violation in the 1 seed done \(from 1\)\n +[\d,]+ steps/m);
    expect(again(io.outText())).toBe('simulate raft --seeds 1');
  });

  it.each([
    ['simulate vsr', 'there is no protocol "vsr"; there are: raft, paxos, pbft, tendermint'],
    ['simulate 2pc --mutant double-vote', '2pc has no mutant "double-vote"; see the help (--mutant list names all '],
    ['validate etdc', 'there is no target "etdc"; did you mean etcd?'],
    ['simulate raft --mutant double-vot', 'raft has no mutant "double-vot"; did you mean double-vote? (--mutant list names all'],
    ['simulate raft --faults partitions', '--faults does not know "partitions"; did you mean partition?'],
    ['simulate raft --faults none,partition', '--faults cannot combine "none" with other kinds: use it on its own'],
    ['simulate raft --until soon', '--until takes a time such as 90s or 10m, `violation` or `covered`, not "soon"'],
    ['simulate raft --seed 4294967290 --seeds 7', '--seeds 7 from --seed 4294967290 on go beyond the last seed, 4294967295: take fewer'],
    ['simulate raft --explore --faults none', '--explore and --faults do not go together: leave one out'],
    ['simulate raft --scenario x.yaml --seeds 3', '--scenario and --seeds do not go together: leave one out'],
  ])('%s: one sentence, exit 2', async (line, sentence) => {
    const { code, out, err } = await lightcone(line);
    expect([code, out, err.split('\n').length]).toEqual([2, '', 2]);
    expect(err).toContain(`LC_USAGE: ${sentence}`);
  });

  it('times have units', () => {
    expect(['90s', '10m', '2h', '5', '500ms', 'violation'].map(untilMs)).toEqual([
      90_000,
      600_000,
      7_200_000,
      5000,
      500,
      Number.POSITIVE_INFINITY,
    ]);
  });
});

describe('lightcone simulate --scenario', () => {
  const write = (name: string, text: string): string => {
    const path = join(folder, name);
    writeFileSync(path, text);
    return path;
  };
  const scenario = (
    faults: string,
    checks = '[{ check: linearizability }, { check: convergence }]',
    target = 'raft',
  ): string => `scenario: 1
name: leader-cut-off
target: ${target}
nodes: 3
workload: { kind: kv, clients: 3, operations: 100, keys: 4, ratePerSecond: 50 }
faults: ${faults}
checks: ${checks}
seed: 7
`;

  it('runs it and judges it by its checks', async () => {
    const { code, out } = await lightcone(
      `simulate raft --scenario ${write('a.yaml', scenario('[{ fault: partition, shape: isolate, node: leader, atMs: 500, forMs: 800 }]'))}`,
    );
    expect(out).toMatch(/PASS +invariants\n +PASS +linearizability\n +PASS +convergence\n/);
    expect([code, again(out)]).toEqual([0, `simulate raft --scenario ${join(folder, 'a.yaml')} --seed 7`]);
  });

  it('runs a scenario of a real system too, without the settings that are its own', async () => {
    const text = `${scenario('[{ fault: partition, shape: isolate, node: leader, atMs: 500, forMs: 800 }]', '[]', 'my-service')}settings: { reads: local }\n`;
    const { code, out, err } = await lightcone(`simulate raft --scenario ${write('real.yaml', text)}`);
    expect(err).toContain('is a scenario for my-service, so raft runs without its settings (reads).');
    expect([code, out]).toEqual([0, expect.stringMatching(/PASS +invariants\n/)]);
  });

  it.each([
    ['an unknown node', scenario('[{ fault: kill, node: n9, atMs: 5 }]'), /^LC_SCENARIO_NODE: .*n9/],
    [
      'overlapping groups',
      scenario('[{ fault: partition, shape: groups, groups: [[n1, n2], [n2, n3]], atMs: 5 }]'),
      /^LC_SCENARIO_OVERLAP: .*n2/,
    ],
    [
      'an unknown check',
      scenario('[]', '[{ check: happiness }]'),
      /^LC_SCENARIO: .*bad\.yaml:7: there is no check "happiness"; there are: /,
    ],
    [
      'an unknown threshold',
      scenario('[]', '[{ check: convergence, withinMs: 3 }]'),
      /^LC_SCENARIO: .*bad\.yaml:7: the check convergence has no threshold "withinMs"; it has thresholdMs/,
    ],
    [
      'a workload that is not carried out',
      scenario('[]').replace('kind: kv', 'kind: watch'),
      /^LC_SCENARIO: .*bad\.yaml:5: `workload\.kind` of a simulated raft must be one of register, .*, dirty-reads, not "watch"/,
    ],
    [
      'a setting that the protocol does not have',
      `${scenario('[]')}settings: { votes: 3 }\n`,
      /^LC_SCENARIO: .*bad\.yaml:9: `settings`: Raft has no setting "votes"/,
    ],
    [
      'a mutant that is not there',
      `${scenario('[]')}settings: { mutant: nobody }\n`,
      /^LC_USAGE: .*bad\.yaml:9: raft has no mutant "nobody"/,
    ],
    [
      'a version that is not there',
      scenario('[{ fault: version, node: n1, version: 7, atMs: 5 }]'),
      /^LC_FAULT_UNSUPPORTED: .*bad\.yaml:6: `faults\[0\]\.version`: raft has no version 7 \(it has 1, 2\)/,
    ],
    [
      'a behaviour that no liar has',
      scenario('[{ fault: adversary, node: n1, behaviour: polite, atMs: 5 }]'),
      /^LC_SCENARIO: .*bad\.yaml:6: `faults\[0\]\.behaviour` must be one of silent, drop, .*, joined by \+, not "polite"/,
    ],
    [
      'a role that is not given here',
      scenario('[]').replace('nodes: 3', 'nodes: [{ name: a, role: witness }, b, c]'),
      /^LC_SCENARIO: .*bad\.yaml:4: `nodes\[0\]\.role` cannot be witness here/,
    ],
    ['another protocol', scenario('[]', '[]', '2pc'), /^LC_USAGE: .* is a scenario for 2pc, not for raft/],
    ['a misspelt target', `${scenario('[]', '[]', 'Rafft')}settings: { mutant: double-vote }`, /^LC_USAGE: .* for Rafft, not for raft/],
    ['rubbish', '{{{', /^LC_SCENARIO: .*bad\.yaml/],
  ])('%s: one sentence, exit 2', async (_what, text, sentence) => {
    const { code, out, err } = await lightcone(`simulate raft --scenario ${write('bad.yaml', text)}`);
    expect([code, out, err.trimEnd().split('\n').length]).toEqual([2, '', 1]);
    expect(err).toMatch(sentence);
  });
});

describe('the command that repeats a run', () => {
  it('is quoted for a shell, without what was not given', () => {
    const options = { scenario: "my 'own' file.yaml", nodes: undefined, json: true, explore: false, seed: 3 };
    expect(rerunCommand(['simulate', 'raft'], options)).toBe(
      "npx lightcone simulate raft --scenario 'my '\\''own'\\'' file.yaml' --json --seed 3",
    );
  });
});

it('doctor names every system, and the faults that need something of their own', async () => {
  const { out, code } = await lightcone('doctor --json');
  const { systems, faults } = JSON.parse(out) as {
    systems: { system: string; missing: unknown[] }[];
    faults: { fault: string; lacks: string | null }[];
  };
  expect(systems.map(({ system }) => system)).toEqual(['etcd', 'redis-sentinel', 'postgres', 'zookeeper', 'nats', 'rabbitmq', 'lightcone']);
  expect(faults.map(({ fault }) => fault)).toEqual(['disk-full', 'slow-disk', 'clock-jump', '--links namespaces']);
  expect(code).toBe(systems.every(({ missing }) => missing.length === 0) ? 0 : 5);
  const path = process.env.PATH;
  process.env.PATH = '/nonexistent';
  try {
    const bare = await lightcone('doctor');
    expect(bare.code).toBe(5);
    expect(bare.out).toMatch(/^ {2}disk-full +prlimit is not installed \(package util-linux\)$/m);
    expect(bare.out).toMatch(/^To install what is missing \(Debian, Ubuntu\): apt-get install .*etcd-server/m);
  } finally {
    process.env.PATH = path;
  }
});
