/** Converts the faults of a trace to spans: each start with its end, a description, and the nodes that the fault names. */
import type { Value } from '../../base/core/index.ts';
import { type Fault, momentaryFaults } from '../scenario/index.ts';
import { canonicalText, type FaultRecord } from '../trace/index.ts';
import { faultInWords } from './fault-words.ts';
import type { ReportFault } from './html-payload.ts';

/** Collects every text in a value. The two ends of a link count separately. */
function texts(value: Value, found: Set<string>): Set<string> {
  if (typeof value === 'string') for (const part of value.split('->')) found.add(part);
  else if (Array.isArray(value)) for (const item of value) texts(item as Value, found);
  else if (value !== null && typeof value === 'object' && !(value instanceof Uint8Array))
    for (const item of Object.values(value)) texts(item as Value, found);
  return found;
}

/** Real systems have faults that do not exist in scenarios. These are shown by name and detail. */
function inWords({ fault, detail }: FaultRecord): string {
  try {
    const words = faultInWords({ ...(detail as object), fault, atMs: 0 } as unknown as Fault);
    if (!words.includes('undefined')) return words;
  } catch {
    // Not a scenario's fault, or without what one has.
  }
  return detail === null ? fault : `${fault} ${canonicalText(detail)}`.slice(0, 300);
}

/** Equal for the start and the end of one fault. */
function spanKey({ fault, detail }: FaultRecord): string {
  if (detail === null || typeof detail !== 'object') return `${fault} ${canonicalText(detail)}`;
  // On a real system each of the two records has its own measurements.
  const { carriedOut: _, ...planned } = detail as { readonly [field: string]: Value };
  if (typeof planned.by !== 'string') return `${fault} ${canonicalText(planned)}`;
  // Jepsen's nemesis has a verb for each: `start-partition` and `stop-partition`, `pause` and `resume`.
  return `${planned.by} ${/^(?:pause|resume)/.test(fault) ? 'pause' : ''}${fault.replace(/^[a-z]+/, '')}`;
}

export function reportFaults(
  faults: readonly FaultRecord[],
  nodes: readonly string[],
  place: (record: FaultRecord) => number,
): ReportFault[] {
  const spans: { fault: string; words: string; nodes: string[]; from: number; to: number | null }[] = [];
  const open = new Map<string, number[]>();
  for (const record of faults) {
    const name = spanKey(record);
    const waiting = open.get(name) ?? [];
    const started = record.phase === 'end' ? waiting.shift() : undefined;
    if (started !== undefined) {
      (spans[started] as { to: number | null }).to = place(record);
      continue;
    }
    const found = texts(record.detail, new Set());
    const x = place(record);
    spans.push({
      fault: record.fault,
      words: inWords(record),
      nodes: nodes.filter((node) => found.has(node)),
      from: x,
      to: record.phase === 'end' || momentaryFaults.some((kind) => kind === record.fault) ? x : null,
    });
    if (record.phase === 'start') open.set(name, [...waiting, spans.length - 1]);
  }
  return spans;
}
