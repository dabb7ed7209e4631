/**
 * A report that does not depend on the command's thread, which may loop, run out of memory or be ended by a signal.
 *
 * 1. Whenever the command knows more, it renders all that it still has to print and write, and passes that to `io.handOver`.
 * 2. The main thread keeps only the latest report.
 * 3. When the command ends, normally or not, the main thread delivers that report once, and exits with its code.
 */

import { LightconeError } from '../../../base/core/index.ts';
import { errorField } from '../failure.ts';
import { appendSummary, printAnnotation } from '../github.ts';
import { writeOutput } from '../output-file.ts';
import type { Io, PendingReport } from '../verb.ts';

/** Returns what `show` prints, in place of printing it. */
export function recordOutput(io: Io, show: (io: Io) => void): PendingReport['output'] {
  const output: PendingReport['output'][number][] = [];
  show({ ...io, out: (text) => void output.push({ stream: 'out', text }), err: (text) => void output.push({ stream: 'err', text }) });
  return output;
}

/** Adds the field `error` at the start of a document. */
function withError(document: string, error: LightconeError): string {
  const opening = JSON.stringify(errorField(error), null, 2).replace(/\n}$/, ',');
  return document.replace(/^{/, () => opening);
}

/** Returns the exit code. If one file cannot be written, the other outputs are still delivered. */
export function deliverReport(report: PendingReport, io: Pick<Io, 'out' | 'err'>, isJson = false): number {
  const { output, files, annotations = [], summary, exit } = report;
  const errors: LightconeError[] = [];
  for (const { path, content } of files) {
    try {
      writeOutput(path, content);
    } catch (error) {
      errors.push(error instanceof LightconeError ? error : new LightconeError('LC_FILE', `${path} cannot be written: ${error}`));
    }
  }
  if (summary !== undefined) appendSummary(io, summary);
  for (const annotation of annotations) printAnnotation(io, annotation);
  const [first] = errors;
  for (const { stream, text } of output) io[stream](isJson && stream === 'out' && first !== undefined ? withError(text, first) : text);
  for (const { code, message } of errors) io.err(`${code}: ${message}`);
  return first?.exit ?? exit;
}
