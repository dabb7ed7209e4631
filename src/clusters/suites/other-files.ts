/**
 * Recognises files that are often mistaken for recorded histories. Each gets one sentence that says what it is and which
 * command reads it.
 */
import { LightconeError } from '../../base/core/index.ts';
import { readableFormats } from '../../verdicts/trace/index.ts';
import { systems } from '../adapters/index.ts';

/** Matches a field of JSON or YAML, at the start of a line or of an object. */
const field = (name: string): RegExp => new RegExp(`(?:^|[{,])[ \\t]*["']?${name}["']?[ \\t]*:[ \\t]*["']?([\\w./-]+)?`, 'm');
const [replay, subject, target, nodes] = ['replay', 'subject', 'target', 'nodes'].map(field) as [RegExp, RegExp, RegExp, RegExp];

/**
 * Throws LC_USAGE for a scenario or a saved run, and LC_TRACE_SYNTAX for a file that is not text. `head` holds the first
 * bytes of the file.
 */
export function refuseOtherFile(head: Uint8Array, path: string, source: string): void {
  // Names and digits are the same bytes in all encodings, but for the zeros of UTF-16.
  const wide = head[1] === 0 || head[0] === 0 || head[0] === 0xff || head[0] === 0xfe;
  const bytes = Buffer.from(head).toString('latin1');
  const text = wide ? bytes.replaceAll('\0', '') : bytes;
  if (/^\W*"type"\s*:\s*"header"|^[^\n]*"trace"\s*:/.test(text)) return;
  const saved = replay.test(text) ? subject.exec(text)?.[1] : undefined;
  if (saved !== undefined)
    refuse(source, 'is a saved run of the simulator, not a recorded history', `lightcone simulate ${saved} --scenario ${path}`);
  const of = nodes.test(text) ? target.exec(text)?.[1] : undefined;
  if (of !== undefined) {
    const verb = Object.hasOwn(systems, of) || /[./]/.test(of) ? 'check' : 'simulate';
    refuse(source, 'is a scenario, not a recorded history', `lightcone ${verb} ${of} --scenario ${path}`);
  }
  // biome-ignore lint/suspicious/noControlCharactersInRegex: no text begins with them
  if (/[\0-\x08\x0e-\x1a]/.test(text.slice(0, 32)))
    throw new LightconeError('LC_TRACE_SYNTAX', `${source} is not text; what is read is ${readableFormats}`, { source });
}

function refuse(source: string, what: string, command: string): never {
  throw new LightconeError('LC_USAGE', `${source} ${what}: run it with \`${command}\``, { source });
}
