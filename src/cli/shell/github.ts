/** Talks to the runner of GitHub Actions: annotations and the job summary. */
import { appendFileSync, statSync } from 'node:fs';
import type { Annotation, Io, JobSummary } from './verb.ts';

/** GitHub drops the whole summary of a step that is larger. */
const MOST_SUMMARY_BYTES = 1024 * 1024;

export const isOnGitHub = ({ environment }: Pick<Io, 'environment'>): boolean => environment.GITHUB_ACTIONS === 'true';

const escapeData = (text: string): string => text.replaceAll('%', '%25').replaceAll('\r', '%0D').replaceAll('\n', '%0A');
const escapeProperty = (text: string): string => escapeData(text).replaceAll(':', '%3A').replaceAll(',', '%2C');

/** The annotation goes to standard error, so that JSON output stays valid. */
export function printAnnotation(io: Pick<Io, 'err'>, annotation: Annotation): void {
  const { level, title, message, place } = annotation;
  const location = place === undefined ? '' : `,file=${escapeProperty(place.file)},line=${place.line}`;
  io.err(`::${level} title=${escapeProperty(title)}${location}::${escapeData(message)}`);
}

/** A summary that cannot be written does not affect the result. */
export function appendSummary(io: Pick<Io, 'err'>, { path, markdown }: JobSummary): void {
  const text = `${markdown.trimEnd()}\n\n`;
  const warn = (reason: string): void => io.err(`the job's summary cannot be written to ${path}: ${reason}`);
  try {
    const usedBytes = statSync(path, { throwIfNoEntry: false })?.size ?? 0;
    if (usedBytes + Buffer.byteLength(text) > MOST_SUMMARY_BYTES) warn("it would exceed GitHub's limit of 1 MiB");
    else appendFileSync(path, text);
  } catch (error) {
    warn((error as NodeJS.ErrnoException).code ?? String(error));
  }
}
