/**
 * Generators of fault schedules for simulated time. Each generator turns random numbers into plain data. No generator finds
 * all bugs, so a plan uses one or combines several. Faults follow each other within milliseconds, which costs nothing here.
 * All times are whole milliseconds.
 */
import type { Random } from '../../../base/core/index.ts';
import type { Fault, FaultKind, Target } from '../fault.ts';
import { drawFault, oneWay, type Strength, someNodes } from './draw-fault.ts';

export interface FaultContext {
  readonly nodes: readonly string[];
  readonly durationMs: number;
  /** The protocol's time scale: how long it takes to notice a failure. */
  readonly timeoutMs: number;
  /** The kinds of fault to draw from. */
  readonly kinds: readonly FaultKind[];
  /** The approximate number of faults. */
  readonly count: number;
  readonly versions: readonly number[];
}

export type FaultGenerator = (random: Random, context: FaultContext) => Fault[];

/** A duration on the protocol's time scale: mostly short, sometimes several time-outs. */
const lasting = (random: Random, { timeoutMs }: FaultContext): number =>
  random.below(4) === 0 ? random.between(timeoutMs, timeoutMs * 4) : random.between(1, timeoutMs + 20);

/** Messages and disks as slow as the protocol can bear, and slower. */
const strengthOf = ({ timeoutMs }: FaultContext): Strength => ({
  lossRates: [0.05, 0.2, 0.5],
  delay(random) {
    const minMs = random.below(10);
    return { minMs, maxMs: minMs + random.between(1, Math.max(2, timeoutMs)) };
  },
  syncMs: (random) => random.between(5, Math.max(6, timeoutMs)),
  jumpMs: (random) => random.between(-timeoutMs, 4 * timeoutMs),
});

function draw(random: Random, context: FaultContext, victim: () => Target): Fault {
  const kind = random.pick(context.kinds);
  const atMs = random.below(context.durationMs);
  const forMs = lasting(random, context);
  return drawFault(random, kind, { ...context, atMs, forMs, victim, strength: strengthOf(context) });
}

const byTime = (faults: Fault[]): Fault[] => faults.sort((a, b) => a.atMs - b.atMs);

/** Any fault, on any node, at any time. */
export const uniform: FaultGenerator = (random, context) =>
  byTime(Array.from({ length: context.count }, () => draw(random, context, () => random.pick(context.nodes))));

/** Mostly faults of the current leader, or of the nodes that are about to lead. */
export const leaderAware: FaultGenerator = (random, context) =>
  byTime(
    Array.from({ length: context.count }, () =>
      draw(random, context, () => (random.below(4) === 0 ? random.pick(context.nodes) : random.below(5) === 0 ? 'follower' : 'leader')),
    ),
  );

/** FoundationDB's swizzle-clog: it cuts off some nodes one after another, then reconnects them in another order. */
export const swizzleClog: FaultGenerator = (random, context) => {
  const faults: Fault[] = [];
  const rounds = Math.max(1, Math.floor(context.count / context.nodes.length));
  for (let round = 0; round < rounds; round++) {
    const start = Math.floor((context.durationMs * round) / rounds);
    const span = Math.max(2, Math.floor(context.durationMs / rounds / 2));
    for (const node of random.shuffle(someNodes(random, context.nodes, random.between(1, context.nodes.length)))) {
      const atMs = start + random.below(span);
      const back = start + span + random.below(span);
      faults.push({ fault: 'partition', shape: 'isolate', node, atMs, forMs: back - atMs });
    }
  }
  return byTime(faults);
};

/** Leaders crash or are cut off one after another, soon after their election, and return. Figure 8 of Ongaro and Ousterhout (2014) needs this. */
export const leadersFall: FaultGenerator = (random, context) => {
  const faults: Fault[] = [];
  const { timeoutMs, durationMs } = context;
  const kinds = (['kill', 'partition', 'torn-write', 'pause'] as const).filter((kind) => context.kinds.includes(kind));
  for (let atMs = random.between(timeoutMs, 3 * timeoutMs); atMs < durationMs; atMs += random.between(timeoutMs, 3 * timeoutMs)) {
    if (kinds.length === 0) break;
    const forMs = random.between(Math.floor(timeoutMs / 2), 5 * timeoutMs);
    const kind = random.pick(kinds);
    if (kind !== 'partition') faults.push({ fault: kind, node: 'leader', atMs, forMs });
    else if (random.below(3) > 0) faults.push({ fault: 'partition', shape: 'isolate', node: 'leader', atMs, forMs });
    else faults.push({ fault: 'partition', ...oneWay(random, 'leader'), atMs, forMs });
    if (random.below(3) === 0) faults.push({ fault: 'restart', node: random.pick(context.nodes), atMs: atMs + random.below(timeoutMs) });
  }
  return byTime(faults);
};

/** Forced elections while nodes restart in quick succession. This tests votes and terms on disk. */
export const restartStorm: FaultGenerator = (random, context) => {
  const faults: Fault[] = [];
  const { timeoutMs, durationMs, nodes } = context;
  for (let atMs = timeoutMs; atMs < durationMs; atMs += random.between(2 * timeoutMs, 5 * timeoutMs)) {
    faults.push({ fault: 'kill', node: 'leader', atMs, forMs: random.between(1, 3 * timeoutMs) });
    let time = atMs + Math.floor(timeoutMs / 2);
    for (let i = random.between(3, 12); i > 0; i--) {
      time += random.below(Math.max(2, Math.floor(timeoutMs / 4)));
      faults.push({ fault: 'restart', node: random.pick(nodes), atMs: time });
    }
  }
  return byTime(faults);
};

/**
 * In some periods no leader lasts longer than a few round trips, so the next leader finds its work half done. Other
 * periods have no faults, so that operations can finish.
 */
export const shortReigns: FaultGenerator = (random, context) => {
  const faults: Fault[] = [];
  const { timeoutMs, durationMs } = context;
  const kinds = (['kill', 'torn-write', 'pause', 'partition'] as const).filter((kind) => context.kinds.includes(kind));
  if (kinds.length === 0) return faults;
  let atMs = random.between(timeoutMs, 3 * timeoutMs);
  while (atMs < durationMs) {
    const until = atMs + random.between(2, 8) * timeoutMs;
    const every = random.between(5, 40);
    while (atMs < until && atMs < durationMs) {
      const forMs = random.between(timeoutMs, 5 * timeoutMs);
      const kind = random.pick(kinds);
      if (kind === 'partition') faults.push({ fault: kind, shape: 'isolate', node: 'leader', atMs, forMs });
      else faults.push({ fault: kind, node: 'leader', atMs, forMs });
      atMs += random.between(1, every);
    }
    atMs += random.between(1, 6) * timeoutMs;
  }
  return byTime(faults);
};

/**
 * A leader is isolated for long, together with the clients that stay with it. The leaders that replaced it crash soon
 * after it returns. The logs then differ, and the wrong node is the first candidate.
 */
export const rivals: FaultGenerator = (random, context) => {
  const faults: Fault[] = [];
  const { timeoutMs, durationMs } = context;
  if (!context.kinds.includes('partition')) return faults;
  const downs = (['kill', 'torn-write', 'pause', 'partition'] as const).filter((kind) => context.kinds.includes(kind));
  let atMs = random.between(timeoutMs, 4 * timeoutMs);
  while (atMs < durationMs) {
    const forMs = random.between(2 * timeoutMs, 6 * timeoutMs);
    faults.push({ fault: 'partition', shape: 'isolate', node: 'leader', atMs, forMs });
    const backMs = atMs + forMs + random.between(-timeoutMs, Math.floor(timeoutMs / 2));
    const kind = random.pick(downs);
    if (kind === 'partition')
      faults.push({ fault: kind, shape: 'isolate', node: 'leader', atMs: backMs, forMs: random.between(timeoutMs, forMs) });
    else faults.push({ fault: kind, node: 'leader', atMs: backMs, forMs: random.between(timeoutMs, forMs) });
    atMs = backMs + random.between(timeoutMs, 6 * timeoutMs);
  }
  return byTime(faults);
};

/**
 * The clock of a leader, or of any node, jumps or drifts. Soon afterwards the leader is isolated, and must notice that
 * by its own clock.
 */
export const wrongTime: FaultGenerator = (random, context) => {
  const faults: Fault[] = [];
  const { timeoutMs, durationMs, nodes } = context;
  const kinds = (['clock-jump', 'clock-drift'] as const).filter((kind) => context.kinds.includes(kind));
  if (kinds.length === 0) return faults;
  for (let atMs = random.between(timeoutMs, 3 * timeoutMs); atMs < durationMs; atMs += random.between(2 * timeoutMs, 6 * timeoutMs)) {
    const victim = random.below(4) === 0 ? random.pick(nodes) : 'leader';
    const byMs = random.between(-2 * timeoutMs, Math.floor(timeoutMs / 2));
    if (random.pick(kinds) === 'clock-jump') faults.push({ fault: 'clock-jump', node: victim, byMs, atMs });
    else faults.push({ fault: 'clock-drift', node: victim, ppm: random.between(-200_000, 200_000), atMs, forMs: 4 * timeoutMs });
    if (!context.kinds.includes('partition')) continue;
    const hiddenMs = atMs + random.below(Math.ceil(timeoutMs / 2));
    faults.push({ fault: 'partition', shape: 'isolate', node: 'leader', atMs: hiddenMs, forMs: random.between(timeoutMs, 3 * timeoutMs) });
  }
  return byTime(faults);
};

/**
 * A disk stops or is slow while leaders crash. Its server may know that an entry is committed without having the entry
 * itself.
 */
export const laggingDisks: FaultGenerator = (random, context) => {
  const faults: Fault[] = [];
  const { timeoutMs, durationMs, nodes } = context;
  const lags = (['slow-disk', 'disk-full'] as const).filter((kind) => context.kinds.includes(kind));
  const falls = (['kill', 'pause', 'partition'] as const).filter((kind) => context.kinds.includes(kind));
  if (lags.length === 0) return faults;
  for (let atMs = random.between(timeoutMs, 3 * timeoutMs); atMs < durationMs; atMs += random.between(2 * timeoutMs, 6 * timeoutMs)) {
    const node = random.pick(nodes);
    const forMs = random.between(2 * timeoutMs, 6 * timeoutMs);
    if (random.pick(lags) === 'disk-full') faults.push({ fault: 'disk-full', node, atMs, forMs });
    else faults.push({ fault: 'slow-disk', node, syncMs: random.between(timeoutMs, 4 * timeoutMs), atMs, forMs });
    if (falls.length === 0) continue;
    const fallMs = atMs + random.below(2 * timeoutMs);
    const kind = random.pick(falls);
    if (kind === 'partition') faults.push({ fault: kind, shape: 'isolate', node: 'leader', atMs: fallMs, forMs: 3 * timeoutMs });
    else faults.push({ fault: kind, node: 'leader', atMs: fallMs, forMs: 3 * timeoutMs });
  }
  return byTime(faults);
};

/**
 * One minority after another is cut off, usually with the leader in it. Each time the other nodes continue, and find
 * what the minority has left behind.
 */
export function rotatingMinorities(random: Random, { nodes, timeoutMs, durationMs }: FaultContext, most: number): Fault[] {
  const faults: Fault[] = [];
  let atMs = random.between(timeoutMs, 2 * timeoutMs);
  while (atMs < durationMs) {
    const forMs = random.between(Math.floor(timeoutMs / 3), 2 * timeoutMs);
    const others = someNodes(random, nodes, nodes.length);
    const group = random.below(4) > 0 ? ['leader', ...random.shuffle(others).slice(0, most - 1)] : random.shuffle(others).slice(0, most);
    faults.push({ fault: 'partition', shape: 'groups', groups: [group], atMs, forMs });
    atMs += forMs;
  }
  return faults;
}

/** Servers crash and restart, leaders first. Their disks are always busy, so they crash in the middle of a write. */
export const writersFall: FaultGenerator = (random, context) => {
  const faults: Fault[] = [];
  const { timeoutMs, durationMs, nodes } = context;
  const kinds = (['kill', 'torn-write', 'restart'] as const).filter((kind) => context.kinds.includes(kind));
  for (let atMs = random.between(timeoutMs, 2 * timeoutMs); atMs < durationMs; atMs += random.between(timeoutMs, 4 * timeoutMs)) {
    if (kinds.length === 0) break;
    const node = random.below(3) === 0 ? random.pick(nodes) : 'leader';
    const kind = random.pick(kinds);
    if (kind === 'restart') faults.push({ fault: kind, node, atMs });
    else faults.push({ fault: kind, node, atMs, forMs: random.between(1, 2 * timeoutMs) });
  }
  return faults;
};

export const generators: readonly FaultGenerator[] = [
  uniform,
  leaderAware,
  swizzleClog,
  leadersFall,
  restartStorm,
  shortReigns,
  rivals,
  wrongTime,
  laggingDisks,
];
