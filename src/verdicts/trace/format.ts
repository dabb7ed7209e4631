/** Detects the format of an input from its first characters. */

/**
 * `lightcone`: our JSON Lines; `jepsen-edn`, `jepsen-json`: a history of Jepsen, Maelstrom, Elle or knossos; `jepsen-log`: Jepsen's
 * console log or history.txt; `porcupine`: a key-value log of Porcupine's; `operations`: one record an operation, with its call and return times.
 */
export const traceFormats = ['lightcone', 'jepsen-edn', 'jepsen-json', 'jepsen-log', 'porcupine', 'operations'] as const;
export type TraceFormat = (typeof traceFormats)[number];

const LOG_LINE =
  /^(?:INFO|WARN|ERROR|DEBUG|TRACE)\b|^\d[\d:.,T\-/ ]+.*\b(?:INFO|WARN|ERROR|DEBUG|TRACE)\b|^(?:\d+|:[\w-]+)[\t ]+:(?:invoke|ok|fail|info)[\t ]/m;

/** The formats in words, for error messages. */
export const readableFormats =
  'a lightcone trace (JSON Lines), a Jepsen or Elle history (EDN or JSON), a Jepsen log, or operations with their call and return times (JSON)';

/** A field that occurs only in whole operations. */
const CALL =
  /"(?:call(?:ed)?|invoked?|invocation|start(?:ed)?|begin|began|from)_?(?:time|timestamp|ts|at)?_?(?:[num]?s|nanos|micros|millis|unix\w*)?"\s*:\s*"?\d/i;

/** Without one of these fields, a list of objects is some other JSON. */
const JEPSEN_FIELD = /"(?:process|f)"\s*:/;

/** Returns null if the text matches no format, or if more text is needed to decide. */
export function detectFormat(head: string, more = false): TraceFormat | null {
  const text = head.replace(/^\ufeff/, '').trimStart();
  if (/^(?:\[\s*)?\{[^}]*?"type"\s*:\s*":?(?:invoke|ok|fail|info)"/.test(text)) return 'jepsen-json';
  if (/^(?:\[\s*)?\{\s*"/.test(text) && !/^\{[^\n]*"type"\s*:\s*"header"/.test(text) && CALL.test(text)) return 'operations';
  if (/^\[\s*\{[^}]*"type"\s*:\s*"header"/.test(text)) return null;
  if (/^\[\s*\{\s*"/.test(text)) return !more && JEPSEN_FIELD.test(text) ? 'jepsen-json' : null;
  // An object over several lines is none of ours: more of it must come.
  if (/^\[\s*\{\s*$/.test(text) || /^\{[ \t]*\r?\n\s*"/.test(text)) return null;
  if (/^\{\s*["}]/.test(text))
    return /^\{(?![^\n]*"(?:type"\s*:\s*"(?:header|op)"|(?:trace|seq)"\s*:))[^\n]*\}\s*(?:\n|$)/.test(text) ? null : 'lightcone';
  if (/^\{:process \d+, :type :\w+, :f :(?:get|put|append), :key "/.test(text)) return 'porcupine';
  const code = text.replace(/^(?:[\s,]|;.*(?:\n|$)|#_)+/, '');
  if (/^\{\s*\S/.test(code) || /^#[A-Za-z:_{]/.test(code) || /^[[(][\s,]*[{\])#;]/.test(code)) return 'jepsen-edn';
  if (text.startsWith(';')) return 'jepsen-edn';
  // What stands above the first line of a log is its title.
  if (LOG_LINE.test(text)) return 'jepsen-log';
  return null;
}
