/**
 * Recorded operations as a trace. Equal times may overlap: what ends at 10 and what begins at 10 are concurrent, only a
 * client's own operations follow one another. Where two clients go on to their next operation at the same time, no single order
 * says just that. By default one client then goes first, which is more order than is known; with `certain` only one client at a
 * time keeps its own order, which is less.
 */
import { groupBy, type Value } from '../../base/core/index.ts';
import { buildView, TRACE_VERSION, type TraceRecord, type TraceView, type Wording } from '../trace/index.ts';
import { type Moment, type ReadOperation, refuseOperation } from './recorded-operation.ts';

export interface TimelineOptions {
  readonly unit: 'ms' | 'ns';
  readonly model?: string;
  readonly initial?: Value;
  /** Only order that is certain; where one client can keep its own, it is one of these operations' (by index). */
  readonly certain?: ReadonlySet<number>;
}

export interface Timeline {
  readonly view: TraceView;
  /** The caller's operation of each row of the history. */
  readonly indices: readonly number[];
  /** The first time at which two clients went on to their next operation; null: the order is exact. */
  readonly tangledAt: string | null;
}

/** The beginning or the end of an operation. */
interface Edge {
  readonly at: Moment;
  readonly operation: ReadOperation;
  readonly begins: boolean;
}

const NS = { ms: 1e6, ns: 1 } as const;

export function timelineOf(operations: readonly ReadOperation[], options: TimelineOptions): Timeline {
  const { edges, tangledAt } = orderedEdges(operations, options.certain ?? null);
  const text = (at: Moment): string => `${typeof at === 'number' ? Number(at.toFixed(6)) : at} ${options.unit}`;
  const start = edges[0]?.at ?? 0;
  const nsOf = (at: Moment): number =>
    typeof at === 'bigint' && typeof start === 'bigint'
      ? Number(at - start) * NS[options.unit]
      : Math.round((Number(at) - Number(start)) * NS[options.unit]);
  const timed = edges.length > 0 && nsOf((edges.at(-1) as Edge).at) <= Number.MAX_SAFE_INTEGER;
  const processes = new Processes();
  const begun: ReadOperation[] = [];
  const { model, initial } = options;
  const header = { ...(model === undefined ? {} : { model }), ...(initial === undefined ? {} : { initial }) };
  const records: TraceRecord[] = [{ type: 'header', trace: TRACE_VERSION, ...header }];
  for (const [seq, { at, operation, begins }] of edges.entries()) {
    const time = timed ? { timeNs: nsOf(at) } : {};
    if (begins) begun.push(operation);
    const process = begins ? processes.begin(operation) : processes.end(operation);
    records.push({ type: 'op', seq, ...time, process, f: operation.f, ...(begins ? invocation(operation) : completion(operation)) });
  }
  const view = buildView(records, { source: 'operations' });
  const wording: Wording = {
    clients: processes.names,
    begins: begun.map(({ from }) => text(from)),
    ends: begun.map(({ to }) => (to === null ? 'an unknown time' : text(to))),
  };
  return {
    view: { ...view, history: { ...view.history, wording } },
    indices: begun.map(({ index }) => index),
    tangledAt: tangledAt === null ? null : text(tangledAt),
  };
}

type Half = Pick<Extract<TraceRecord, { type: 'op' }>, 'phase' | 'key' | 'value' | 'node' | 'code' | 'final'>;

const invocation = ({ key, argument, node, final }: ReadOperation): Half => ({
  phase: 'invoke',
  ...(key === undefined ? {} : { key }),
  ...(argument === undefined ? {} : { value: argument }),
  ...(node === undefined ? {} : { node }),
  ...(final ? { final } : {}),
});

/** With a code, a failed cas did not compare: it had no effect, and says nothing of the value. */
const completion = ({ outcome, answer }: ReadOperation): Half =>
  outcome === 'ok' ? { phase: 'ok', ...(answer === undefined ? {} : { value: answer }) } : { phase: 'fail', code: 'FAILED' };

/** A client is one process until an operation of its own is still open when it begins the next. */
class Processes {
  /** The client of each process, in words. */
  readonly names: string[] = [];
  readonly #current = new Map<number | string, { readonly process: number; open: boolean }>();
  readonly #of = new Map<ReadOperation, { readonly process: number; open: boolean }>();

  begin(operation: ReadOperation): number {
    const { client } = operation;
    const known = this.#current.get(client);
    const one = known === undefined || known.open ? { process: this.#named(client), open: true } : known;
    one.open = true;
    this.#current.set(client, one);
    this.#of.set(operation, one);
    return one.process;
  }

  end(operation: ReadOperation): number {
    const one = this.#of.get(operation) as { readonly process: number; open: boolean };
    one.open = false;
    return one.process;
  }

  #named(client: number | string): number {
    return this.names.push(typeof client === 'number' ? `client ${client}` : client) - 1;
  }
}

const compare = (x: Moment, y: Moment): number => (x < y ? -1 : x > y ? 1 : 0);
const endOf = ({ to }: ReadOperation): Moment => to ?? Number.POSITIVE_INFINITY;

/** The edges of each client in its own order. Throws LC_HISTORY_OVERLAP where a client has two operations at a time. */
function edgesByClient(operations: readonly ReadOperation[]): readonly (readonly Edge[])[] {
  return [...groupBy(operations, ({ client }) => client).values()].map((own) =>
    // Of two that begin together, the one that ends at once came first.
    own
      .toSorted((x, y) => compare(x.from, y.from) || compare(endOf(x), endOf(y)))
      .flatMap((operation, at, sorted): Edge[] => {
        const before = sorted[at - 1];
        if (before !== undefined && before.outcome !== 'info' && before.to !== null && operation.from < before.to) {
          const sentence = `client ${operation.client} begins it at ${operation.from}, before its operations[${before.index}] ends at ${before.to}: give operations that run at the same time clients of their own`;
          refuseOperation(operation.index, sentence, 'LC_HISTORY_OVERLAP', { client: operation.client });
        }
        const begin = { at: operation.from, operation, begins: true };
        return operation.outcome === 'info' ? [begin] : [begin, { at: operation.to ?? operation.from, operation, begins: false }];
      }),
  );
}

function orderedEdges(
  operations: readonly ReadOperation[],
  certain: ReadonlySet<number> | null,
): { edges: readonly Edge[]; tangledAt: Moment | null } {
  const edges = edgesByClient(operations).flat();
  edges.sort((x, y) => compare(x.at, y.at));
  const ordered: Edge[] = [];
  let tangledAt: Moment | null = null;
  for (let from = 0, to = 0; from < edges.length; from = to) {
    const { at } = edges[from] as Edge;
    while (to < edges.length && compare((edges[to] as Edge).at, at) === 0) to++;
    if (to === from + 1) {
      ordered.push(edges[from] as Edge);
      continue;
    }
    const { first, between, last } = atOneTime([...groupBy(edges.slice(from, to), ({ operation }) => operation.client).values()]);
    if (between.length > 1) tangledAt ??= at;
    const count = (own: readonly Edge[]): number => own.filter(({ operation }) => certain?.has(operation.index) === true).length;
    const kept = certain === null ? between : between.toSorted((x, y) => count(y) - count(x)).slice(0, 1);
    const loose = between.filter((own) => !kept.includes(own)).flat();
    const [begun, ended] = [loose.filter(({ begins }) => begins), loose.filter(({ begins }) => !begins)];
    // One by one: a call takes only so many arguments.
    for (const edge of [first, begun, kept.flat(), ended, last].flat()) ordered.push(edge);
  }
  return { edges: ordered, tangledAt };
}

/** What happened at one time: beginnings come first, ends last, and between them the clients that go on to their next operation. */
function atOneTime(
  clients: readonly (readonly Edge[])[],
): Record<'first' | 'last', readonly Edge[]> & { between: readonly (readonly Edge[])[] } {
  const split = clients.map((own) => {
    const end = own.findIndex(({ begins }) => !begins);
    const head = end < 0 ? own.length : end;
    return { own, head, tail: Math.max(head, own.findLastIndex(({ begins }) => begins) + 1) };
  });
  return {
    first: split.flatMap(({ own, head }) => own.slice(0, head)),
    between: split.filter(({ head, tail }) => tail > head).map(({ own, head, tail }) => own.slice(head, tail)),
    last: split.flatMap(({ own, tail }) => own.slice(tail)),
  };
}
