/** The causal store as one value: how it is simulated and explored, what its sessions promise, and its mutants. */
import { formula, type NodeId, type Value } from '../../../base/core/index.ts';
import { RetryingClient } from '../../../base/ordering/index.ts';
import {
  type AnyNode,
  defineProtocol,
  type HistoryObserver,
  type ProtocolSpec,
  type WorldOptions,
  withoutLeases,
} from '../../../simulator/index.ts';
import { type Checker, checkers, defaultBudget } from '../../../verdicts/checkers/index.ts';
import type { TraceView } from '../../../verdicts/trace/index.ts';
import {
  type CausalMessage,
  CausalStore,
  type Changes,
  covers,
  type Guarantee,
  guarantees,
  type Learnt,
  type SessionToken,
  storeMessages,
  storeRecords,
  storeTimers,
  type Vector,
  type Write,
} from '../index.ts';
import { type Answers, CausalObserver, CausalWatch, differing, type Telling } from './causal-order.ts';
import { AtOnce, OwnCausesOnly } from './order-mutants.ts';
import { carrier } from './token-client.ts';

/** Writes that arrive together take effect together. */
const stored: Telling = { remembers: false, steps: (learnt) => [learnt as Learnt<Write>] };

/** The region does not look at the token. */
class IgnoresTokens extends CausalStore {
  protected override behind(): null {
    return null;
  }
}

/** A write does not name the writes of other regions that its region had. */
class DropsCauses extends CausalStore {
  protected override get order(): OwnCausesOnly<Write> {
    return new OwnCausesOnly(this.state, this);
  }
}

/** A write takes effect when it arrives. */
class AppliesAtOnce extends CausalStore {
  protected override get order(): AtOnce<Write> {
    return new AtOnce(this.state, this);
  }
}

interface StoreSettings {
  readonly exchangeMs: number;
  readonly waitMs: number;
  /** What the clients ask for: one guarantee, or `all`. */
  readonly guarantees: string;
  /** Whether clients ask another region each time. */
  readonly roaming: boolean;
}

const chosen = (name: Value | undefined): readonly Guarantee[] =>
  guarantees.filter((one) => name === one || name === 'all' || name === undefined);

/** What a checker finds in the answers that the clients got. */
function found(checker: Checker, view: TraceView, kind?: Guarantee): string | null {
  const { verdict, anomalies } = checker.check(view, defaultBudget);
  if (verdict !== 'violation') return null;
  return anomalies.find((anomaly) => kind === undefined || anomaly.kind === kind)?.message ?? null;
}

type Promises = NonNullable<ProtocolSpec<never, never, never, object, object>['promises']>;

/** A session with all guarantees is causally consistent. */
const promises: Promises = {
  ...Object.fromEntries(
    guarantees.map((name): [string, Promises[string]] => [
      name,
      (view, settings) => (chosen(settings.guarantees).includes(name) ? found(checkers.sessions, view, name) : null),
    ]),
  ),
  causal: (view, settings) => (chosen(settings.guarantees).length === guarantees.length ? found(checkers.causal, view) : null),
};

/** A session writes in the first region, then in those between, and reads in the last one. Its token names the first write. */
const moving = (regions: readonly NodeId[]): WorldOptions['inputs'] =>
  regions.map((node, i) => {
    const token = { seen: regions.map(() => 0), wrote: regions.map((_, at) => (at === 0 && i > 0 ? 1 : 0)) };
    // A read of the first key shows whether the second write came too early.
    const reads = i > 0 && i === regions.length - 1;
    return {
      node,
      request: { id: node, session: 0, op: { key: i === 0 || reads ? 'a' : 'b', value: node, token }, mode: reads ? 'stale' : 'write' },
    };
  });

/** A client that reads gets the newest value that the region has, and the region has all that the token names. */
const answers: Answers = ({ had, shows }, { node, reply }) => {
  const { value, token } = (reply.value ?? {}) as unknown as { readonly value: Value; readonly token?: SessionToken };
  if (reply.outcome !== 'ok' || reply.mode !== 'stale' || token === undefined) return null;
  if (!covers(had[node] as Vector, token.wrote)) return `n${node} answers a session whose writes it lacks`;
  const newest = shows[node]?.a?.value ?? null;
  return value === newest ? null : `n${node} answers ${value}, and has ${newest}`;
};

export const causalStore = defineProtocol<
  CausalMessage<Write>,
  Changes<Write>,
  Learnt<Write>,
  StoreSettings,
  { readonly node: typeof CausalStore }
>({
  name: 'causal',
  message: storeMessages,
  record: storeRecords,
  timers: storeTimers,
  settings: { exchangeMs: 200, waitMs: 300, guarantees: 'all', roaming: true },
  settingRules: { choices: { guarantees: ['all', ...guarantees] } },
  drawn: {
    exchangeMs: [50, 200, 1000],
    waitMs: [0, 300],
    guarantees: ['all', 'all', 'all', 'all', ...guarantees],
    roaming: [true, true, true, false],
  },
  // Requests arrive once, as on a connection.
  survives: withoutLeases.filter((fault) => fault !== 'duplicate'),
  parts: { node: CausalStore },
  create: (id, regions, { settings: { exchangeMs, waitMs }, parts }) =>
    new parts.node(id, regions, { exchangeUs: exchangeMs * 1000, waitUs: waitMs * 1000 }),
  client(id, servers, { settings, incarnation }) {
    const config = { servers, attemptUs: 500_000, giveUpUs: 3_000_000, incarnation };
    return new RetryingClient(id, config, carrier(id, config, chosen(settings.guarantees), settings.roaming)) as unknown as AnyNode;
  },
  // A session goes the same way when other operations are left out.
  operation: ({ key, value, atUs }) => ({ key: `${key}`, value, draw: atUs % 1000 }),
  model: null,
  promises,
  withoutCas: true,
  invariants: () => new CausalWatch(stored),
  differs: differing,
  mayStall: (world, _beliefs, core) =>
    core.length < world.servers.length ? 'sessions may need writes of a region that is out of reach' : null,
  mutants: [
    {
      id: 'ignores-tokens',
      about: 'a region serves sessions that have seen more than it has',
      expected: 'monotonic-writes',
      node: IgnoresTokens,
    },
    {
      id: 'drops-causes',
      about: 'a write does not name the writes of other regions that came before it',
      expected: 'causal-order',
      node: DropsCauses,
    },
    { id: 'applies-at-once', about: 'a write takes effect when it arrives', expected: 'complete', node: AppliesAtOnce },
  ],
  compared: [
    {
      name: 'Causal store',
      survives: 'crashes and cut links: every region answers alone; only a session that moves may wait',
      tolerated: (nodes) => nodes - 1,
      sizes: [3, 5],
      settings: () => ({ roaming: false }),
      messages: formula('n-1', 'as causal broadcast: one to each other region', (n) => n - 1),
      delays: formula('2', 'the two of the client: its region alone decides', () => 2),
      takeOver: false,
    },
  ],
  explore: {
    about: 'a session writes in one region and goes on in two others',
    inputs: moving,
    observer: () => new CausalObserver(stored, answers) as HistoryObserver<unknown>,
    coverage: [
      { disk: 'instant', bounds: { timers: 2, crashes: 0, drops: 1, duplicates: 0 }, inputs: 3 },
      { disk: 'slow', bounds: { timers: 1, crashes: 1, drops: 0, duplicates: 0 }, inputs: 3 },
    ],
  },
});
