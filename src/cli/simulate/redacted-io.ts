/** Keeps the secrets of a project's env files out of what `simulate` prints for a program. */
import { type Redactor, redactValue } from '../../programs/index.ts';
import type { Io } from '../shell/verb.ts';

/** A secret may look like a number or span a quote, so JSON is redacted value by value, and stays valid. */
export const redactJson = (json: string, redact: Redactor): string => JSON.stringify(redactValue(JSON.parse(json), redact), null, 2);

/** `printsJson`: the standard output is one JSON document. */
export const redactedIo = (io: Io, redact: Redactor, printsJson: boolean): Io => ({
  ...io,
  out: (text) => io.out(printsJson && text.startsWith('{') ? redactJson(text, redact) : redact(text)),
  err: (text) => io.err(redact(text)),
  progress: (text) => io.progress(redact(text)),
});
