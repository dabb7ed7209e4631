/** What each documented command must do. shown-commands.ci.ts runs them; shown-commands.test.ts finds those that are missing here. */

export interface ShownResult {
  readonly code: number;
  /** A line of its output that a crash would not print. */
  readonly prints: RegExp;
  /** A file that it creates. */
  readonly writes?: string;
  /** Other exit codes that a short run on real processes may have. CI accepts them, with their verdict lines; `test:all` does not. */
  readonly byChance?: readonly number[];
  /** Options that CI adds or replaces, to make the command short. `false` leaves a variant of what CI tests anyway to `test:all`. */
  readonly ci?: string | false;
  /** Such options for `test:all`, which otherwise runs the command as it is written. */
  readonly all?: string;
  /** CI leaves out the shrinking of a service's failure, which takes most of the time and does not change the line that is compared. */
  readonly skipsShrinkingInCi?: boolean;
  /** The working directory within the clone. It is created if need be. */
  readonly cwd?: string;
  /** The command that must have run before. */
  readonly after?: string;
}

/**
 * Commands with an IP address need somebody's cluster, and an incident has to be recorded first (src/cli/watch tests that).
 * So does the folder of a recovery (test/servers/recover-*).
 * `events tail`, `gossip join`, `lab` and `up` run until Ctrl-C (their folders in src/cli and test/servers/store-up.ci.ts test them).
 */
export const isRunnable = (words: readonly string[]): boolean =>
  !words.some((word) => /\d+\.\d+\.\d+\.\d+|^incident|^lightcone-recovery/.test(word)) &&
  words[1] !== 'tail' &&
  words[1] !== 'join' &&
  words[0] !== 'up' &&
  (words[0] !== 'lab' || words.includes('--out'));

const line = (start: string): RegExp => new RegExp(`^${start}`, 'm');

const noViolation = { code: 0, prints: line('PASS +no violation in [\\d,]+ seeds? ') };
const finds = (invariant: string) => ({ code: 1, prints: line(`VIOLATION +${invariant} at seed \\d+`), skipsShrinkingInCi: true });
const holds = (check: string) => ({ code: 0, prints: line(` +PASS +${check}$`) });
const violates = (invariant: string) => ({ code: 1, prints: line(` +VIOLATION +invariants\\n +${invariant}: `) });
const validHistory = { code: 0, prints: line('PASS: every check that applies holds') };
/** In a short run a fault may have no effect, which makes the verdict unknown. A violation is never accepted. */
const keeps = (system: string) => ({ code: 0, prints: line(`PASS: ${system} kept `), byChance: [3] });
/** A short run may miss the anomaly. */
const breaks = (system: string) => ({ code: 1, prints: line(`FAIL: ${system} did not keep its promise`), byChance: [0, 3] });

/** By the words after `npx lightcone`. */
export const shownResults: { readonly [command: string]: ShownResult } = {
  // Simulated programs. They take longest, and so they start first.
  'simulate ./examples/checkout/no-check.mjs': {
    code: 1,
    prints: /^ +Two requests POST \/orders\/1\/checkout overlap \(check-then-act\): order 1 is charged twice/m,
    ci: '--seeds 1',
    all: '--seeds 1',
  },
  'simulate ./examples/webhook/program.mjs': {
    code: 1,
    prints: /^FINDING 1 +redelivery:paid:accounts$/m,
    ci: false,
    all: '--seeds 1',
  },
  'simulate ./examples/cluster/program.mjs --verbose': {
    code: 1,
    prints: /^ +A: POST \/1\/guest-1 on n1\/worker-2 -> 201\n +B: POST \/1\/guest-2 on n1\/worker-1 -> 201$/m,
    ci: false,
    all: '--seeds 1',
  },
  'simulate ./examples/cluster/fixed.mjs': { code: 0, prints: line('PASS +no violation in \\d+ operations?'), ci: false },
  'simulate ./examples/webhook/fixed.mjs': { code: 0, prints: line('PASS +no violation in \\d+ operations?'), ci: false },
  'simulate ./examples/checkout/double-charge.mjs': { code: 1, prints: /^ +=> check: the order was charged 2 times/m, ci: false },
  'simulate ./examples/checkout/fixed.ts': { ...noViolation, ci: false },
  'simulate ./examples/races/write-skew/program.ts': { ...finds('check'), ci: false },
  'simulate ./examples/races/write-skew/fixed.ts': { ...noViolation, ci: false },
  'simulate ./examples/upgrades/renamed-column/program.ts': {
    code: 1,
    prints: /^FINDING 1 +upgrade:users:42703$/m,
    ci: false,
    all: '--seeds 1',
  },
  'simulate ./examples/upgrades/renamed-column/safe.ts': {
    code: 0,
    prints: line('PASS +no violation in \\d+ operations?'),
    ci: false,
  },
  'simulate ./examples/replicas/overselling/program.ts': {
    code: 1,
    prints: /^The stale read: a read of request B went to the replica postgres-2/m,
    ci: false,
  },
  'simulate ./examples/replicas/lost-payment/program.ts': {
    code: 1,
    prints: /^The lost write: 1 acknowledged commit was lost/m,
    ci: false,
  },
  'simulate ./examples/replicas/lost-payment/fixed.ts': { ...noViolation, ci: false },
  'simulate ./examples/mysql/lost-update/program.ts': {
    code: 1,
    prints: /^The race: A and B each read accounts \(id = 1\)/m,
    ci: false,
  },
  'simulate ./examples/notes-service/program.ts': { ...finds('linearizability'), ci: false },
  'simulate ./examples/locked-notes/program.ts': { ...finds('linearizability'), ci: false },
  'lab --out site': { code: 0, prints: line('Wrote the lab to site'), writes: 'site/index.html', ci: false },
  'simulate cart --scenario examples/cart/script.yaml': holds('convergence'),
  'simulate ./examples/locked-notes/fenced.ts': { ...noViolation, ci: false, all: '--seeds 50' },
  'simulate ./examples/orders/program.ts': { ...finds('linearizability'), ci: false },
  'simulate ./examples/orders/once.ts': {
    code: 0,
    prints: /^PASS +no violation in [\s\S]*^ +databases: PostgreSQL \d/m,
    ci: false,
    all: '--seeds 50',
  },
  'init program': { code: 0, prints: /^wrote lightcone\/program\.mjs$/m, cwd: 'new-program' },
  'simulate ./lightcone/program.mjs': { ...finds('linearizability'), cwd: 'new-program', after: 'init program' },
  'simulate ./lightcone/program.mjs --faults kill,pause --seeds 50': {
    ...finds('linearizability'),
    cwd: 'new-program',
    after: 'init program',
    ci: false,
  },
  'simulate ./program.mjs': { ...finds('linearizability'), cwd: 'examples/my-program', ci: false },
  'simulate ./examples/notes-service/program.ts --faults none --seeds 20': { ...noViolation, ci: false },
  'simulate ./examples/raft-service/program.ts': { ...noViolation, ci: false, all: '--seeds 50' },
  'simulate ./examples/write-ahead-log/program.ts --seeds 20': { ...noViolation, ci: false },
  'simulate ./examples/write-ahead-log/hasty.ts': { ...finds('linearizability'), ci: false },

  // Real processes.
  'check etcd --time 20s': { ...keeps('etcd'), ci: '--time 3s' },
  'check lightcone --time 20s': { ...keeps('lightcone'), ci: false },
  'simulate store --seeds 100': { ...noViolation, ci: false },
  'check redis-sentinel': { ...breaks('redis-sentinel'), ci: '--time 3s' },
  'check etcd --runs 50 --parallel 2': { ...keeps('etcd'), all: '--runs 2', ci: false },
  'check redis-sentinel --runs 20 --scenario kill-primary': {
    ...keeps('redis-sentinel'),
    all: '--runs 2',
    ci: false,
  },
  'check ./my-system.ts --time 10s --runs 100 --campaign night': {
    ...keeps('my-system.ts'),
    cwd: 'examples/my-service',
    ci: false,
    all: '--runs 2',
  },
  'check ./my-system.ts --campaign night': {
    ...keeps('my-system.ts'),
    cwd: 'examples/my-service',
    after: 'check ./my-system.ts --time 10s --runs 100 --campaign night',
    ci: false,
  },
  'check ./examples/accounts/system.ts --time 5s': { ...keeps('accounts'), ci: false },
  'check ./examples/accounts/system.ts --time 5s --scenario careless': { ...breaks('accounts'), ci: false },
  'check ./examples/django/program.mjs': { code: 1, prints: /^FINDING 2 +race:settle\+settle:payments.example$/m, ci: false },
  'check ./examples/django/fixed.mjs': { code: 0, prints: line('PASS +no violation in \\d+ operations?'), ci: false },
  'check ./examples/polls/program.mjs': { code: 1, prints: /^FINDING 1 +race:createVote\+createVote2:polls$/m, ci: false },
  'check ./examples/php/program.mjs': { code: 1, prints: /^FINDING 1 +race:enrol\+enrol:enrolments$/m, ci: false },
  'check ./examples/php/fixed.mjs': { code: 0, prints: line('PASS +no violation in \\d+ operations?'), ci: false },
  'check ./lightcone/program.mjs': { ...breaks('settings.mjs'), cwd: 'new-program', after: 'init program', ci: false },
  'check ./lightcone/program.mjs --time 10s': { ...breaks('settings.mjs'), cwd: 'new-program', after: 'init program', ci: '--time 1s' },
  'check ./examples/regions/system.ts': { ...keeps('regions'), ci: false },
  'check ./examples/regions/system.ts --scenario without-tokens': { ...breaks('regions'), ci: false },
  'check ./examples/regions/system.ts --scenario causal': { ...keeps('regions'), ci: false },
  'check etcd --links namespaces': { ...keeps('etcd'), ci: '--time 2s' },
  'check ./examples/broken-service/system.ts --scenario list': { code: 0, prints: /^ +dirty-read-fixed +\S/m },
  'check ./examples/broken-service/system.ts --scenario dirty-read': { ...breaks('broken-service'), ci: '--time 1s' },
  'check ./examples/broken-service/system.ts --scenario dirty-read-fixed': { ...keeps('broken-service'), ci: false },
  'check ./program.mjs': { ...breaks('settings.mjs'), cwd: 'examples/my-program', ci: false },
  'check ./my-system.ts': { ...keeps('my-service'), cwd: 'examples/my-service', ci: '--time 1s' },
  'check ./my-system.ts --scenario local-reads': { ...breaks('my-service'), cwd: 'examples/my-service', ci: false },
  'check ./my-system.ts --scenario follower-cut-off.yaml': { ...keeps('my-service'), cwd: 'examples/my-service', ci: false },
  'check ./my-system.ts --runs 20 --parallel 2': {
    ...keeps('my-system.ts'),
    cwd: 'examples/my-service',
    all: '--runs 2',
    ci: false,
  },
  'check etcd --scenario examples/scenarios/leader-cut-off.yaml': { ...keeps('etcd'), ci: false },

  // Simulated protocols.
  'simulate raft --mutant double-vote --nodes 3': { ...finds('vote-once') },
  demo: { code: 0, prints: /^Found at seed \d+: linearizability is violated/m, ci: false },
  'demo bitcoin-fork': { code: 0, prints: line('The failure and the fix were both shown') },
  'demo cascade --json': { code: 0, prints: /"alert": "spreading-inconsistency"/ },
  'validate raft': { code: 0, prints: line('PASS: raft had no split brain'), ci: false },
  'validate etcd': { code: 0, prints: /^PASS: etcd [\s\S]*^Report: .*report\.html$/m, ci: '--nodes 1 --operations 50 --sla 60000' },
  'validate ./examples/byzantine-cluster/cluster.ts': {
    code: 0,
    prints: /^PASS: the relaying vote kept working correctly while nodes lied[\s\S]*^2 PASS, 0 FAIL, 0 UNKNOWN, 5 SKIP/m,
  },
  'validate --protocol pbft --nodes 4 --byzantine 2': {
    code: 1,
    prints: /^FAIL: pbft gave a client a stale or wrong value and did not withstand nodes that\slie/m,
    ci: false,
  },
  'simulate causal': { ...noViolation, ci: false, all: '--seeds 200' },
  'simulate causal --nodes 2 --mutant ignores-tokens': { ...finds('read-your-writes'), ci: false },
  'simulate cart --seeds 100': { ...noViolation, ci: false },
  'simulate cart --mutant naive': { ...finds('meaning') },
  'simulate chat --scenario examples/chat/three-days.yaml': { ...holds('causal-order'), ci: false },
  'simulate quorum': { ...noViolation, ci: false, all: '--seeds 200' },
  'simulate quorum --mutant anybody-counts': { ...finds('fresh-reads'), ci: false },
  'simulate abd': { ...noViolation, ci: false, all: '--seeds 200' },
  'simulate ./copies.ts --seed 20': { ...finds('linearizability') },
  'init exercise cart': { code: 0, prints: /^wrote lightcone\/cart\.ts$/m, cwd: 'new-exercise' },
  'simulate ./lightcone/cart.ts': {
    code: 1,
    prints: line('VIOLATION  commutative in stage 2 of 6'),
    cwd: 'new-exercise',
    after: 'init exercise cart',
    ci: '--seed 1',
    all: '--seed 1',
  },
  'init protocol': { code: 0, prints: /^wrote lightcone\/my-protocol\.ts$/m, cwd: 'new-protocol' },
  'simulate ./lightcone/my-protocol.ts': { ...finds('linearizability'), cwd: 'new-protocol', after: 'init protocol', ci: false },
  'simulate ./lightcone/my-protocol.ts --mutant one-is-enough': {
    ...finds('linearizability'),
    cwd: 'new-protocol',
    after: 'init protocol',
    ci: false,
  },
  'simulate ./lightcone/my-protocol.ts --explore': {
    code: 0,
    prints: /^PASS +linearizability, .* hold in every run/m,
    cwd: 'new-protocol',
    after: 'init protocol',
    ci: false,
  },
  'simulate ./lightcone/my-protocol.ts --save run.json --html run.html': {
    ...finds('linearizability'),
    cwd: 'new-protocol',
    after: 'init protocol',
    writes: 'run.html',
  },
  'simulate cart --scenario examples/cart/offline.yaml': { ...holds('strong-eventual-consistency'), ci: false },
  'simulate cart --scenario examples/cart/offline.yaml --mutant naive': { ...violates('strong-eventual-consistency'), ci: false },
  'simulate chat --scenario examples/chat/three-days.yaml --mutant newer-only': { ...violates('causal-order'), ci: false },
  'simulate leaderboard --scenario examples/leaderboard/finals.yaml': { ...holds('strong-eventual-consistency'), ci: false },
  'simulate leaderboard --scenario examples/leaderboard/finals.yaml --mutant last-score': {
    ...violates('strong-eventual-consistency'),
    ci: false,
  },
  'simulate leaderboard --scenario examples/leaderboard/finals.yaml --mutant adds-scores': {
    ...violates('strong-eventual-consistency'),
    ci: false,
  },
  'simulate ./my-protocol.ts': { ...finds('linearizability'), cwd: 'examples/my-protocol', ci: false },
  'simulate ./my-protocol.ts --mutant one-is-enough': { ...finds('linearizability'), cwd: 'examples/my-protocol', ci: false },
  'simulate ./my-protocol.ts --explore': {
    code: 0,
    prints: /^PASS +linearizability, .* hold in every run/m,
    cwd: 'examples/my-protocol',
    ci: false,
  },
  'simulate raft --scenario examples/scenarios/leader-cut-off.yaml': { ...holds('linearizability'), ci: false },
  'simulate text --scenario examples/text/train.yaml': { ...holds('strong-eventual-consistency'), ci: false },
  'simulate text --scenario examples/text/train.yaml --mutant whole-text': { ...violates('meaning'), ci: false },
  'simulate text --scenario examples/text/train.yaml --mutant positions': { ...violates('meaning'), ci: false },

  // Recorded histories.
  'check --history history.edn --html report.html': {
    ...validHistory,
    cwd: 'report',
    writes: 'report.html',
  },
  'check store/latest/history.edn': { ...validHistory },
  'check history.json --model list-append --level serializable': { ...validHistory },
  'check jepsen.log.gz': { code: 1, prints: /^FAIL: the history breaks linearizability\.$/m },

  // The other verbs.
  doctor: { code: 0, prints: /^ +etcd +ready: /m },
  init: { code: 0, prints: /^wrote lightcone\/my-system\.ts$/m, cwd: 'new-system' },
  'plan examples/plans/shop.yaml': { code: 4, prints: /NOT MET: writes within 250 ms; from singapore/m },
  'events at 2026-12-22T12:00 --store bank.db --state examples/bank/bank.ts': { code: 0, prints: /"ann": ?0/m },
  'events replay --store bank.db --tag ann': { code: 0, prints: /^\{"position":1,.*"type":"Opened"/m },
  'events verify --store bank.db': { code: 0, prints: /^bank\.db is whole: 1 event/m },
  'events export --store bank.db --out bank.jsonl': { code: 0, prints: /^$/, writes: 'bank.jsonl' },
  'events import bank.jsonl --store copy.db': {
    code: 0,
    prints: /^1 events? imported into copy\.db$/m,
    after: 'events export --store bank.db --out bank.jsonl',
  },
  'plan init': { code: 0, prints: /^wrote plan\.yaml$/m },
  'plan init cluster.yaml --from kubernetes:nodes.json': { code: 0, prints: /^wrote cluster\.yaml$/m },
  'plan examples/plans/shop.yaml --lose frankfurt': { code: 0, prints: /^shop without frankfurt: writes go on\./m },
  'plan audit examples/plans/shop.yaml': { code: 1, prints: /^shop: 1 error, \d+ other findings/m },
  'watch init': { code: 0, prints: /^wrote watch\.yaml$/m, cwd: 'new-watch' },
  'watch --once --config watch.yaml': { code: 3, prints: /^Cannot write: no \w+ answers; \S+ refuses connections/m },
  'watch rules --url https://watch.example.org': { code: 0, prints: /- alert: LightconeSplitBrain$/m },
  'watch dashboard': { code: 0, prints: /"uid": "lightcone-watch"/m },
};
