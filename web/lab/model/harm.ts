/** Harm that a protocol allows. The simulator has no rule against it, but the run must not look like a success. */
import { nameOf, type RecordedOperation, type Recording } from '../../../src/verdicts/report/index.ts';

export interface Harm {
  readonly name: string;
  readonly sentence: string;
  readonly atUs: number;
  readonly operations: readonly number[];
}

type Acknowledged = RecordedOperation & { readonly endUs: number; readonly index: number; readonly by: string };

/** In the order of their ends. */
const acknowledged = (recording: Recording, verb: string): readonly Acknowledged[] =>
  recording.operations
    .map((operation, index) => ({ ...operation, endUs: operation.endUs ?? 0, index, by: nameOf(recording, operation.node) }))
    .filter(({ outcome, text }) => outcome === 'ok' && text.startsWith(verb))
    .sort((a, b) => a.endUs - b.endUs);

const staleness = (read: Acknowledged, missed: Acknowledged): Harm => ({
  name: 'stale read',
  sentence: `${read.by} read ${read.result} after ${missed.by} had acknowledged “${missed.text}”.`,
  atUs: read.endUs,
  operations: [read.index],
});

/** A read that returns only what an acknowledged write had replaced before the read began. */
export function staleRead(recording: Recording): Harm | undefined {
  const writes = acknowledged(recording, 'write');
  for (const read of acknowledged(recording, 'read')) {
    const sources = recording.operations.filter(({ text }) => read.result.match(/\d+/g)?.some((value) => text === `write ${value}`));
    const missed = writes.findLast(
      (write) => write.endUs < read.startUs && sources.every(({ outcome, endUs }) => outcome === 'ok' && (endUs ?? 0) < write.startUs),
    );
    if (missed !== undefined) return staleness(read, missed);
  }
  return undefined;
}

export function doubleSpend(recording: Recording): Harm | undefined {
  const payments = acknowledged(recording, 'pay');
  for (const second of payments) {
    const first = payments.find(({ text }) => text === second.text) ?? second;
    if (first === second) continue;
    const sentence = `One coin was spent twice: ${first.by} confirmed “${first.text}”, and then ${second.by} did.`;
    return { name: 'double spend', sentence, atUs: second.endUs, operations: [first.index, second.index] };
  }
  return undefined;
}

/** A read of a list that lacks a name whose addition was acknowledged before the read began. */
export function missedAddition(recording: Recording): Harm | undefined {
  const additions = acknowledged(recording, 'add');
  for (const read of acknowledged(recording, 'read')) {
    const missed = additions.find(({ text, endUs }) => endUs < read.startUs && !read.result.includes(text.split(' ')[1] ?? ''));
    if (missed !== undefined) return staleness(read, missed);
  }
  return undefined;
}
