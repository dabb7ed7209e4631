/**
 * The result that a worker sends back: first the parts of the files, then one message with the outcome. The result
 * counts only when that last message arrives.
 */
import { asOutcome, type RunOutcome } from '../campaign/run-outcome.ts';
import { PartCollector, publishInParts } from './large-messages.ts';
import type { Queue } from './queue-streams.ts';
import { type PackedFiles, type SentFile, unpackFiles } from './run-files.ts';
import type { RunOrder } from './run-order.ts';

export interface RunResult extends Omit<PackedFiles, 'content'> {
  readonly result: 1;
  readonly outcome: RunOutcome;
}

/**
 * Resolves when the server has stored all messages. Repeating them has no effect: each message has an id, and the
 * campaign accepts one outcome per run.
 */
export async function publishResult(
  queue: Queue,
  order: RunOrder,
  attempt: string,
  outcome: RunOutcome,
  packed: PackedFiles,
): Promise<void> {
  const { campaign, name, session } = order;
  const { content, files, sha256, left } = packed;
  const last = JSON.stringify({ result: 1, outcome, files, sha256, left } satisfies RunResult);
  await publishInParts(queue, { owner: campaign, name, attempt, content, last, lastId: `${campaign}.${name}.${session}.done` });
}

export interface ArrivedResult {
  readonly name: string;
  readonly outcome: RunOutcome;
  /** Writes the files to a folder. Returns a remark if files are missing or damaged. */
  unpack(folder: string): string;
}

/** Reassembles the results of one campaign from their messages, in the order of the stream. */
export class ResultCollector {
  readonly #parts = new PartCollector();

  /** Returns the result when it is complete, otherwise null. */
  take(subject: string, data: Uint8Array): ArrivedResult | null {
    const joined = this.#parts.take(subject, data);
    const result = joined && readResult(joined.last);
    if (joined === null || result === null) return null;
    const { name, content } = joined;
    const unpack = (folder: string): string => {
      const whole = unpackFiles(folder, result.files, content, result.sha256);
      if (!whole) return ' (its files did not arrive whole)';
      const left = result.left.map(({ name: file, bytes }) => `${file} of ${bytes} bytes`).join(', ');
      return left === '' ? '' : ` (too large to be sent: ${left}, left on ${result.outcome.worker ?? 'its worker'})`;
    };
    return { name, outcome: result.outcome, unpack };
  }
}

function readResult(data: Uint8Array): RunResult | null {
  try {
    const { result, outcome, files, sha256, left } = JSON.parse(new TextDecoder().decode(data)) as { readonly [field: string]: unknown };
    const read = asOutcome(outcome);
    if (result !== 1 || read === null || typeof sha256 !== 'string') return null;
    return { result, outcome: read, files: sentFiles(files), sha256, left: sentFiles(left) };
  } catch {
    return null;
  }
}

function sentFiles(value: unknown): SentFile[] {
  if (!Array.isArray(value)) return [];
  return value.flatMap(({ name, bytes }: { name?: unknown; bytes?: unknown }) =>
    typeof name === 'string' && typeof bytes === 'number' && bytes >= 0 ? [{ name, bytes }] : [],
  );
}
