/** Rumours, anti-entropy and both together, each as one value: how it is simulated and explored, and its mutants. */

import { equalValues, formula, InvariantViolation, type NodeId, schema, type Value } from '../../../base/core/index.ts';
import {
  type AnyNode,
  type Broken,
  comparedTimes,
  defineProtocol,
  type HistoryObserver,
  Invariants,
  type KnownBug,
  type ProtocolSpec,
  type World,
  type WorldEvent,
  withoutLeases,
} from '../../../simulator/index.ts';
import {
  type Entry,
  type Lattice,
  newestWrite,
  Spreading,
  type SpreadingConfig,
  type SpreadingIndication,
  type SpreadingMessage,
  spreadingMessages,
  spreadingRecords,
  spreadingTimers,
} from '../index.ts';
import { spreadingDescription } from './description.ts';

type Out = Parameters<Spreading['step']>[1];

/** What was acknowledged stays: no replica that acknowledged a change knows less of it later, also after a crash. */
class NothingForgotten extends Invariants {
  readonly #lattice: Lattice;
  readonly #acknowledged = new Map<NodeId, Map<string, Value>>();

  constructor(lattice: Lattice) {
    super();
    this.#lattice = lattice;
  }

  override indicated(id: NodeId, indication: unknown): void {
    const { key, state, own } = indication as SpreadingIndication;
    if (own) this.#acknowledged.set(id, (this.#acknowledged.get(id) ?? new Map<string, Value>()).set(key, state));
  }

  override stepped(id: NodeId, node: AnyNode): void {
    for (const [key, acknowledged] of this.#acknowledged.get(id) ?? []) {
      const state = (node as unknown as Spreading).stateOf(key);
      if (state !== null && equalValues(this.#lattice.join(state, acknowledged), state)) continue;
      throw new InvariantViolation('nothing-forgotten', `n${id} acknowledged a change of ${key} that it does not know any more`);
    }
  }
}

/** Only the last write of a message counts. */
class Overwrites extends Spreading {
  protected override join(_before: Value, other: Value): Value {
    return other;
  }
}

/** A replica never goes below the first digests. */
class OneBranch extends Spreading {
  protected override compare(from: NodeId, at: readonly number[], theirs: readonly number[], out: Out): void {
    if (at.length > 0 || theirs.length === 0) return super.compare(from, at, theirs, out);
  }
}

/** A client has its answer before the change is on disk. */
class AnswersAtOnce extends Spreading {
  protected override persisted(_token: number, out: Out): void {
    super.persisted(Number.MAX_SAFE_INTEGER, out);
  }
  override step(...[input, out]: Parameters<Spreading['step']>): void {
    super.step(input, out);
    if (input.kind === 'request') this.persisted(0, out);
  }
}

/** A replica never stops telling a change. */
class Tireless extends Spreading {
  constructor(id: NodeId, peers: readonly NodeId[], config: SpreadingConfig) {
    super(id, peers, { ...config, rounds: Number.MAX_SAFE_INTEGER });
  }
}

const rounds = { fanout: 2, rounds: 3 } as const;

const configOf = (timeoutMs: number): SpreadingConfig => ({
  lattice: newestWrite,
  ...rounds,
  roundUs: timeoutMs * 50,
  exchangeUs: timeoutMs * 1000,
});

/** What two replicas in reach still say differently. */
export function differs(world: World, core: readonly NodeId[]): string | null {
  const entriesOf = (id: NodeId): Value =>
    Object.fromEntries((world.nodes[id - 1] as unknown as Spreading).entries.map(({ key, state }) => [key, state]));
  const [first = 1, ...others] = core;
  const other = others.find((id) => !equalValues(entriesOf(id), entriesOf(first)));
  return other === undefined ? null : `n${first} and n${other} hold different data`;
}

/** Rumours alone may miss a replica for good, but they end. */
function stillTells(world: World, core: readonly NodeId[]): string | null {
  const telling = core.find((id) => (world.nodes[id - 1] as unknown as Spreading).isTelling);
  return telling === undefined ? null : `n${telling} still tells rumours`;
}

interface Grown {
  readonly entries: { readonly [replicaAndKey: string]: Value };
  readonly broken: Broken | null;
}

/** A replica's entry never goes back to an older state. */
class GrowthObserver implements HistoryObserver<Grown> {
  readonly invariants = ['only-grows', 'no-broken-invariant'] as const;
  readonly initial: Grown = { entries: {}, broken: null };

  key({ entries, broken }: Grown): string {
    return JSON.stringify([Object.entries(entries).sort(([a], [b]) => (a < b ? -1 : 1)), broken?.invariant ?? '']);
  }

  broken({ broken }: Grown): Broken | null {
    return broken;
  }

  observe(grown: Grown, event: WorldEvent): Grown {
    if (grown.broken !== null) return grown;
    if (event.kind === 'broken') return { ...grown, broken: { invariant: 'no-broken-invariant', message: event.message } };
    // What was not on disk is lost with a crash.
    if (event.kind === 'crash') {
      const kept = Object.entries(grown.entries).filter(([name]) => !name.startsWith(`${event.node}/`));
      return { ...grown, entries: Object.fromEntries(kept) };
    }
    if (event.kind !== 'indication') return grown;
    const { key, state, own } = event.indication as SpreadingIndication;
    // An acknowledgement tells the state that was written then.
    if (own) return grown;
    const name = `${event.node}/${key}`;
    const before = grown.entries[name];
    const entries = { ...grown.entries, [name]: state };
    if (before === undefined || equalValues(newestWrite.join(before, state), state)) return { ...grown, entries };
    return { entries, broken: { invariant: 'only-grows', message: `n${event.node} goes back from ${schema.value.render(before)}` } };
  }
}

type Parts = { readonly node: typeof Spreading };
type Spec = ProtocolSpec<SpreadingMessage, readonly Entry[], SpreadingIndication, { readonly timeoutMs: number }, Parts>;

/** `without` turns off one of the two ways in which changes spread. `mutant` breaks what is left. */
const spreading = (name: string, without: Partial<SpreadingConfig>, mutant: KnownBug & Parts): Spec => ({
  name,
  message: spreadingMessages,
  record: spreadingRecords,
  timers: spreadingTimers,
  ...spreadingDescription,
  settings: { timeoutMs: 300 },
  drawn: { timeoutMs: [100, 300, 1000] },
  survives: withoutLeases,
  parts: { node: Spreading },
  create: (id, peers, { settings, parts }) => new parts.node(id, peers, { ...configOf(settings.timeoutMs), ...without }),
  model: null,
  withoutCas: true,
  differs,
  mayStall: () => null,
  invariants: () => new NothingForgotten(newestWrite),
  mutants: [
    { id: 'overwrites', about: 'a received state replaces the local one', expected: 'nothing-forgotten', node: Overwrites },
    mutant,
    { id: 'answers-at-once', about: 'a change is acknowledged before it is on disk', expected: 'nothing-forgotten', node: AnswersAtOnce },
  ],
  explore: {
    about: 'two replicas change the same value',
    nodes: 2,
    observer: () => new GrowthObserver() as HistoryObserver<unknown>,
    coverage: [{ disk: 'instant', bounds: { timers: 1, crashes: 0, drops: 0, duplicates: 0 }, inputs: 2 }],
  },
});

const oneBranch = { id: 'one-branch', about: 'replicas compare nothing below the first digests', expected: 'convergence', node: OneBranch };
const tireless = { id: 'tireless', about: 'a replica never stops telling a change', expected: 'convergence', node: Tireless };

export const rumours = defineProtocol({
  ...spreading('rumours', { exchangeUs: Number.POSITIVE_INFINITY }, tireless),
  differs: stillTells,
  mustConverge: () => false,
});

export const antiEntropy = defineProtocol(spreading('anti-entropy', { fanout: 0 }, oneBranch));

export const gossip = defineProtocol({
  ...spreading('gossip', {}, oneBranch),
  compared: [
    {
      name: 'Data by gossip',
      survives: 'crashes and cut links: every replica answers alone',
      // As a write that a dead replica was asked for stays without an answer.
      tolerated: () => 0,
      sizes: [3, 5, 7],
      settings: () => ({ timeoutMs: comparedTimes.timeoutMs }),
      messages: formula('6n', 'Demers et al. 1987, 1.4: each replica tells 2 others in each of 3 rounds', (n) => 6 * n),
      delays: formula('2', 'the two of the client: its replica alone decides', () => 2),
      takeOver: false,
    },
  ],
});
