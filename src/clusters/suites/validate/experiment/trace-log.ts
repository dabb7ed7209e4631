/** Keeps what happens in one run of the suite, and builds traces of all of it, or of some of its operations. */
import {
  type Happening,
  type Header,
  TRACE_VERSION,
  type TraceRecord,
  type TraceView,
  ViewBuilder,
} from '../../../../verdicts/trace/index.ts';

/**
 * `local`: a read of a node's own copy, or of a key from an earlier run. `single-writer`: an ordinary operation on a key
 * that only one client writes.
 */
export type OperationKind = 'ordinary' | 'local' | 'single-writer';

type TraceHeader = Pick<Header, 'seed' | 'nodes' | 'epochs'>;

export class TraceLog {
  readonly #header: TraceHeader;
  readonly #nowMs: () => number;
  readonly #entries: { readonly record: TraceRecord; readonly kind: OperationKind | undefined }[] = [];

  constructor(header: TraceHeader, nowMs: () => number) {
    this.#header = header;
    this.#nowMs = nowMs;
  }

  add(happening: Happening, kind?: OperationKind): void {
    const record = { seq: this.#entries.length, timeNs: Math.round(this.#nowMs() * 1e6), ...happening } as TraceRecord;
    this.#entries.push({ record, kind });
  }

  /** The default leaves out the local reads, which only the convergence check can judge. */
  build(kinds: readonly OperationKind[] = ['ordinary', 'single-writer']): TraceView {
    const view = new ViewBuilder({ source: 'validation', checked: true });
    view.add({ type: 'header', trace: TRACE_VERSION, model: 'kv', initial: null, ...this.#header });
    for (const { record, kind } of this.#entries) if (kind === undefined || kinds.includes(kind)) view.add(record);
    return view.build();
  }
}
