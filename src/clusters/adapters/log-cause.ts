/**
 * Finds the line in a server's log that tells why the server ended, without the stack trace and the progress messages
 * around it. It knows the formats in which Go, Java, Node.js, Python, Erlang and C programs report fatal errors. If none
 * matches, it takes the last line.
 */
import { open } from 'node:fs/promises';
import { stripVTControlCharacters } from 'node:util';
import { parseJson } from '../../base/core/index.ts';

const TAIL_BYTES = 64 << 10;
const LONGEST = 300;
/** RabbitMQ writes its level and an Erlang process id before every line of a message, also before empty ones. */
const EMPTY = /(^|\] <\d+\.\d+\.\d+>)\s*$/;

/**
 * The strongest signs first. Of several matching lines the last one is taken, because the log may include earlier starts
 * of the server.
 */
const signs: readonly RegExp[] = [
  // Levels of severity that a server does not survive, as words, as JSON, as letters.
  /\b(fatal|panic|critical|emerg)\b(?!_)|BOOT FAILED|(^|\s)[CF] \|/i,
  // An exception, not the frames below it.
  /^\s*(Uncaught |Caused by: |Exception in thread .* )?([\w.$]*\.)?\w*(Error|Exception)( \[\w+\])?(: \S|$)/,
  /\berror\b(?!' event)|\b(cannot|can't|could not|unable to|failed|refused|denied|no such|not found|invalid|already in use)\b/i,
];

/** The texts in a log line that is JSON; any other line unchanged. */
function plain(line: string): string {
  if (!line.startsWith('{')) return line;
  const fields = parseJson(line, {}) as { readonly [name: string]: unknown };
  const said = [fields.msg ?? fields.message, fields.error ?? fields.err].filter((text) => typeof text === 'string');
  return said.length === 0 ? line : said.join(': ');
}

/** The line of `log` that names the cause; '' for an empty log. */
export function causeIn(log: string): string {
  const lines = stripVTControlCharacters(log)
    .split(/\r?\n/)
    .filter((line) => !EMPTY.test(line));
  for (const sign of signs) {
    const found = lines.findLast((line) => sign.test(line));
    if (found !== undefined) return plain(found.trim()).slice(0, LONGEST);
  }
  return plain(lines.at(-1)?.trim() ?? '').slice(0, LONGEST);
}

/** The cause as the end of a sentence: `: address already in use`. '' if the log does not show it. */
export async function causeInLog(path: string): Promise<string> {
  try {
    const file = await open(path);
    try {
      const { size } = await file.stat();
      const length = Math.min(size, TAIL_BYTES);
      const { buffer } = await file.read(Buffer.alloc(length), 0, length, size - length);
      const cause = causeIn(buffer.toString('utf8'));
      return cause === '' ? '' : `: ${cause}`;
    } finally {
      await file.close();
    }
  } catch {
    return '';
  }
}
