/** The store as one value: how it is simulated and explored, and its mutants. */
import { formula, type Value } from '../../../base/core/index.ts';
import { type ComparedProtocol, defineProtocol } from '../../../simulator/index.ts';
import {
  type Copy,
  type LevelName,
  levelNames,
  Quorum,
  type QuorumMessage,
  type QuorumRecord,
  type QuorumTask,
  quorumMessages,
  quorumRecords,
  quorumTimers,
} from '../index.ts';
import { quorumClient } from './client.ts';
import { quorumDescription } from './description.ts';
import { differs, QuorumInvariants, QuorumObserver } from './invariants.ts';

class AnybodyCounts extends Quorum {
  protected override counted({ answers }: QuorumTask): number {
    return Object.keys(answers).length;
  }
}

class OneLess extends Quorum {
  protected override counted(task: QuorumTask): number {
    return super.counted(task) + 1;
  }
}

class LastWriterWins extends Quorum {
  protected override merged(own: Copy, other: Copy): Copy {
    return own.writes.length > other.writes.length ? own : other;
  }
}

class TrustsOne extends Quorum {
  protected override isEverywhere(): boolean {
    return true;
  }
}

const clientTimes = { attemptUs: 1_000_000, giveUpUs: 3_000_000, backoffUs: 20_000 } as const;

interface QuorumSettings {
  readonly copies: number;
  readonly patienceMs: number;
  readonly journal: number;
  /** A name, or `any`: each request chooses one. */
  readonly level: string;
  /** Each request chooses the number of copies. */
  readonly anyCopies: boolean;
  /** R and W, at most the number of copies. If one is more than 0, they replace `level`, and one that is 0 is a majority. */
  readonly reads?: number;
  readonly writes?: number;
}

/** The levels from which each request chooses one. */
function levelsOf({ level, copies, reads = 0, writes = 0 }: QuorumSettings): readonly Value[] {
  if (reads <= 0 && writes <= 0) return level === 'any' ? levelNames : [level];
  const count = (wanted: number): number => (wanted > 0 ? Math.min(wanted, copies) : Math.floor(copies / 2) + 1);
  return [{ reads: count(reads), writes: count(writes) }];
}

/** Two rounds of questions, and then each server with a copy asks the others whether they have the same. */
const comparedAt = (level: LevelName, delays: number, why: string, survives: string): ComparedProtocol => ({
  name: `Quorum store, ${level}`,
  survives,
  // A write that a dead server was asked for stays without an answer, as the client does not repeat it.
  tolerated: () => 0,
  sizes: [3, 5],
  settings: () => ({ copies: 3, patienceMs: 100, journal: 1000, level, anyCopies: false }),
  messages: formula(
    '16',
    'DeCandia et al. 2007, 4.5: a read for the versions, a write to 3 copies; 8 to compare the copies later',
    () => 16,
  ),
  delays: formula(`${delays}`, why, () => delays),
  takeOver: false,
});

export const quorum = defineProtocol<QuorumMessage, QuorumRecord, never, QuorumSettings, { readonly node: typeof Quorum }>({
  name: 'quorum',
  message: quorumMessages,
  record: quorumRecords,
  timers: quorumTimers,
  ...quorumDescription,
  settings: { copies: 3, patienceMs: 100, journal: 1000, level: 'any', anyCopies: false, reads: 0, writes: 0 },
  settingRules: { choices: { level: ['any', ...levelNames] } },
  drawn: { copies: [1, 2, 3, 3, 3, 5], patienceMs: [50, 100, 300], journal: [5, 1000], anyCopies: [false, false, true] },
  survives: ['partition', 'loss', 'delay', 'reorder', 'kill', 'pause', 'restart', 'slow-disk', 'clock-jump'],
  parts: { node: Quorum },
  create: (id, peers, { settings: { copies, patienceMs, journal }, parts }) =>
    new parts.node(id, peers, { copies: Math.min(copies, peers.length), patienceUs: patienceMs * 1000, journal }),
  client: (id, servers, { settings, incarnation }) =>
    quorumClient(
      id,
      { servers, ...clientTimes, incarnation, duplicates: false },
      levelsOf(settings),
      settings.anyCopies && !settings.reads && !settings.writes,
    ),
  // Every seventh write deletes.
  operation: ({ f, key, value }) => (f === 'read' ? { f, key } : { f: value % 7 === 0 ? 'delete' : 'write', key, value }),
  withoutCas: true,
  model: null,
  invariants: (_reach, _world, { copies }) => new QuorumInvariants(copies),
  differs,
  mayStall: () => null,
  mutants: [
    { id: 'one-less', about: 'one answer less is enough', expected: 'fresh-reads', node: OneLess },
    { id: 'one-copy-wins', about: 'of two copies one is kept', expected: 'fresh-reads', node: LastWriterWins },
    { id: 'trusts-one', about: 'a copy that one other server has counts as being everywhere', expected: 'convergence', node: TrustsOne },
    { id: 'anybody-counts', about: 'servers that stand in count for strict requests', expected: 'fresh-reads', node: AnybodyCounts },
  ],
  late: ['trusts-one', 'anybody-counts'],
  compared: [
    comparedAt('strong', 8, 'read and write, each a round trip of the client and one to a majority', 'crashes of a minority of the copies'),
    comparedAt('fast', 4, 'read and write, each a round trip of the client', 'whatever leaves one server in reach'),
  ],
  explore: {
    about: 'a write and a read at the same time, or a write at a server that may crash',
    observer: () => new QuorumObserver(),
  },
});
