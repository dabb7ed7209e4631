/** The edge for all that a command prints about a program: it hides secrets, and keeps the text of the services from acting as anything else. */

import { type Redactor, redactValue } from '../../services/definition/index.ts';
import { oneLine, plainJson, plainText } from '../../verdicts/report/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import type { Io, PendingReport } from '../shell/verb.ts';

/** A secret may look like a number or span a quote, so JSON is redacted value by value, and stays valid. */
export const redactJson = (json: string, redact: Redactor): string => plainJson(redactValue(JSON.parse(json), redact));

/** The files and releases that the user has typed, which printed commands repeat. Addresses and settings may hold secrets. */
export const namesInArguments = ({ words }: Arguments): readonly string[] =>
  words.map((word) => word.replace(/^--[\w-]+=/, '')).filter((word) => !/[:=@]/.test(word));

/** A whole message of `annotate`. No message begins with the text of a service. */
const OWN_ANNOTATION = /^::(error|warning|notice) [^\n]*$/;

/** `printsJson`: the standard output is one JSON document. The files of a report have to be redacted already. */
export function redactedIo(io: Io, redact: Redactor, printsJson: boolean): Io {
  const filters = {
    out: (text: string) => (printsJson && text.startsWith('{') ? redactJson(text, redact) : plainText(redact(text))),
    err: (text: string) => (OWN_ANNOTATION.test(text) ? oneLine(redact(text)) : plainText(redact(text))),
  };
  const redactReport = (report: PendingReport): PendingReport => ({
    ...report,
    output: report.output.map(({ stream, text }) => ({ stream, text: filters[stream](text) })),
  });
  return {
    ...io,
    out: (text) => io.out(filters.out(text)),
    err: (text) => io.err(filters.err(text)),
    progress: (text) => io.progress(plainText(oneLine(redact(text)))),
    ...(io.handOver && { handOver: (report) => io.handOver?.(report && redactReport(report)) }),
  };
}
