/** What the canaries' operations say in numbers: how late writes are visible, and which promises to a session were broken. */
import { checkOperations } from '../../../verdicts/checkers/index.ts';
import type { CanaryOperation, Measure } from '../polling/observation.ts';
import { Samples } from '../polling/samples.ts';

/** So many writes and operations are remembered. */
const WRITES = 600;
const WINDOW = 60;

interface Write {
  readonly value: number;
  readonly answeredMs: number;
  /** When the last read began that did not show it. */
  staleMs: number;
}

export class CanaryMeasures {
  readonly #writeSeconds = new Samples();
  readonly #visibleSeconds = new Samples();
  readonly #counts = new Map<string, Measure & { value: number }>();
  readonly #shown = new Map<string, number>();
  #writes: Write[] = [];
  /** Those of the server that takes the writes, for the checker. */
  #window: CanaryOperation[] = [];
  #writer = '';

  /** Operations since the call before, and how things stand after them. */
  after(operations: readonly CanaryOperation[]): readonly Measure[] {
    const behind = new Map<string, readonly Measure[]>();
    for (const operation of operations) {
      this.#count(`canary_${operation.f}s_total`, { node: operation.node, outcome: operation.outcome });
      if (operation.f === 'write') this.#written(operation);
      else if (operation.outcome === 'ok') behind.set(operation.node, this.#read(operation));
    }
    this.#remember(operations);
    return [
      ...[...behind.values()].flat(),
      ...this.#writeSeconds.quantiles('write_seconds'),
      ...this.#visibleSeconds.quantiles('visible_seconds'),
      ...this.#counts.values(),
      ...this.#linearizable(),
    ];
  }

  #written({ node, value, outcome, calledMs, answeredMs }: CanaryOperation): void {
    if (outcome !== 'ok' || value === null) return;
    this.#writer = node;
    this.#writeSeconds.add((answeredMs - calledMs) / 1000);
    // A canary that reads after the next write cannot tell any more when this one became visible.
    const before = this.#writes.at(-1);
    if (before !== undefined) this.#visibleSeconds.add(Math.max(0, before.staleMs - before.answeredMs) / 1000);
    this.#writes.push({ value, answeredMs, staleMs: answeredMs });
    this.#writes = this.#writes.slice(-WRITES);
  }

  /** How old what the server showed is: since the first write that it does not have, and how many it lacks. */
  #read({ node, value, calledMs }: CanaryOperation): readonly Measure[] {
    const shown = value ?? 0;
    const missing = this.#writes.filter((write) => write.value > shown && write.answeredMs < calledMs);
    for (const write of missing) write.staleMs = calledMs;
    if (missing.length > 0) this.#count('stale_reads_total', { node });
    if (missing.length > 0 && node === this.#writer) this.#count('session_violations_total', { node, guarantee: 'read-your-writes' });
    if (shown < (this.#shown.get(node) ?? 0)) this.#count('session_violations_total', { node, guarantee: 'monotonic-reads' });
    this.#shown.set(node, shown);
    const ageMs = missing[0] === undefined ? 0 : calledMs - missing[0].answeredMs;
    return [
      { name: 'canary_staleness_seconds', labels: { node }, value: ageMs / 1000 },
      { name: 'canary_versions_behind', labels: { node }, value: missing.length },
    ];
  }

  #count(name: string, labels: Measure['labels']): void {
    const id = [name, ...Object.values(labels)].join(' ');
    const known = this.#counts.get(id);
    if (known === undefined) this.#counts.set(id, { name, labels, value: 1 });
    else known.value++;
  }

  #remember(operations: readonly CanaryOperation[]): void {
    this.#window.push(...operations.filter(({ node, f }) => f === 'write' || node === this.#writer));
    this.#window = this.#window.slice(-WINDOW);
  }

  /** Whether one order explains the latest writes and the reads of the server that takes them; nothing if that is not known. */
  #linearizable(): readonly Measure[] {
    // What was there before the first write of the window is not known: the window begins with one that was acknowledged.
    const first = this.#window.findIndex(({ f, outcome }) => f === 'write' && outcome === 'ok');
    const firstMs = this.#window[first]?.answeredMs ?? Number.POSITIVE_INFINITY;
    const window = this.#window.filter((operation, i) => i === first || operation.calledMs >= firstMs);
    const { verdict } = checkOperations(
      window.map(({ f, value, outcome, calledMs, answeredMs }, i) => ({
        client: i,
        f,
        key: 'canary',
        value,
        from: calledMs,
        ...(outcome === 'info' ? {} : { to: answeredMs }),
        ...(outcome === 'fail' ? { outcome } : {}),
      })),
      { model: 'register' },
    );
    return verdict === 'unknown' ? [] : [{ name: 'canary_linearizable', labels: {}, value: verdict === 'pass' ? 1 : 0 }];
  }
}
