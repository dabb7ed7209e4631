/**
 * Hides a developer's own data in the result of a search on a copy. The lines about the damage keep their values, except for credentials and keys.
 * In a statement, a value becomes `?` unless those lines show it too.
 */
import { redactValue } from '../../../services/definition/index.ts';
import type { JudgedSearch } from '../../../services/findings/index.ts';
import type { Place } from '../../../services/race-search/index.ts';
import type { RealFinding } from '../../../services/real-runner/index.ts';
import { isSecretName } from '../../../services/recording/index.ts';

const SQL_VERB =
  /^\(*(select|insert|update|delete(?! \/)|with|merge|replace|call|do|begin|start|commit|rollback|savepoint|release|lock|pragma|create|alter|drop|set (local|session|transaction))([ ;]|$)/i;
/** A quoted name, a string whose end may be cut off, or a number. */
const SQL_TOKEN = /"[^"]*"|'(?:[^']|'')*'?|(?<![\w$])\d\w*(\.\d+)?/g;
/** The start of a MongoDB, Redis or HTTP statement: the command, with its collection or the first word of its key or path. */
const COMMAND_HEAD = /^(\S+?\.\w+\(|\S+( (\/(api|v\d+)(?=\/))*\/[a-z_-]+(?=[/? ]|$)| [a-z_-]+(?=:))?)/;
/** The names of fields in JSON, in a document and in a form, and the commands within an EXEC of Redis. */
const NAME_IN_COMMAND =
  /(?<=[{,] ?)"[A-Za-z_$][\w.-]*"(?=:)|(?<=[{,] )[A-Za-z_$.]+(?=: )|(?<=[?& ])[a-z_]+(?==[^=])|(?<=^ \(|; )[A-Z]+(?= )/;
/** A string of JSON, a string of MongoDB, whose quotes are not escaped, or a word. */
const VALUE_IN_COMMAND = /"(?:[^"\\]|\\.)*"?|'.*?(?:'(?=, | }|[\])])|$)|[^\s,;:=&?/{}()[\]]+/;
const COMMAND_TOKEN = new RegExp(`(${NAME_IN_COMMAND.source})|${VALUE_IN_COMMAND.source}`, 'g');
const CONSTANT = /^(\d|true|false|null|NX|XX|EX|PX|\.\.\.)$/;
/** The statements that other lines of a report quote: in backticks, or after these words. */
const QUOTED_STATEMENT = /(?<=`)(?:[A-Z]{3,} |select |[\w.-]+\.\w+\([{[])[^`]+(?=`)|(?<=^Repeated: |a deadlock ends ).*/g;
const FIELD_WITH_LIST = /([\w.]+)( = | is )(?=[[{])/g;
const FIELD_WITH_VALUE = /([\w.]+)( = | is )("(?:[^"\\]|\\.)*"|(?!\d+\b)[^\s,;]{8,})( instead of "(?:[^"\\]|\\.)*")?/g;

/** The key of a row or a document, and all but the first word of a key of Redis. Keys can be tokens or email addresses. */
const KEY = /(?<= (?:row|document) )(?:"(?:[^"\\]|\\.)*"|\d+|\((?:[^()"]|"(?:[^"\\]|\\.)*")*\))|(?<=\bthe key [\w-]*:)\S*[^\s:]/g;
/** A small number is a harmless id. */
const VALUE_IN_KEY = /"(?:[^"\\]|\\.)*"|\d{10,}|^(?!\d+$|[("]).+/g;

/** Hiding a harmless value costs little here, so any name with a word such as `key` is treated as a credential. */
const mayBeCredential = (name: string): boolean =>
  isSecretName(name) || name.split(/[._]|(?<=[a-z])(?=[A-Z])/).some((word) => /^(keys?|salt|seed|signing|private)$/i.test(word));

/** Redacts a credential whose value is a list or an object. The value may be nested or truncated, so this drops the rest of the line. */
function hideList(line: string): string {
  const field = [...line.matchAll(FIELD_WITH_LIST)].find(
    ({ 0: head, 1: name = '', index }) => mayBeCredential(name) && !line.startsWith('[redacted]', index + head.length),
  );
  return field === undefined ? line : `${line.slice(0, field.index)}${field[0]}[redacted]`;
}

const hideCredentials = (text: string): string =>
  text
    .replace(/.+/g, hideList)
    .replace(KEY, (key) => key.replace(VALUE_IN_KEY, '?'))
    .replace(FIELD_WITH_VALUE, (field, name: string, sign: string, value: string) => {
      const isSentence = sign === ' is ' && !value.startsWith('"');
      return mayBeCredential(name) && !isSentence ? `${name}${sign}[redacted]` : field;
    });

/** Replaces each value in the statement with `?`, except constants and the values in `shown`. */
export function hideValuesOfStatement(statement: string, shown: ReadonlySet<string>): string {
  const hide = (token: string): string => (CONSTANT.test(token) || shown.has(token.replace(/^["']|["']$/g, '')) ? token : '?');
  if (SQL_VERB.test(statement)) return statement.replace(SQL_TOKEN, (token) => (token.startsWith('"') ? token : hide(token)));
  const [head = ''] = COMMAND_HEAD.exec(statement) ?? [];
  const isRouteWord = (token: string): boolean =>
    token.split(/-|(?=[A-Z])/).every((word) => /^v\d$/.test(word) || shown.has(word.toLowerCase()));
  return (
    head + statement.slice(head.length).replace(COMMAND_TOKEN, (token, name?: string) => name ?? (isRouteWord(token) ? token : hide(token)))
  );
}

/** Splits operation names into lowercase words. Routes keep these words, because the report already shows the names. */
const wordsOf = (operations: readonly string[]): ReadonlySet<string> =>
  new Set(operations.flatMap((name) => name.split(/(?=[A-Z])/)).map((word) => word.toLowerCase().replace(/\d+$/, '')));

const hideQuoted = (text: string, shown: ReadonlySet<string>): string =>
  text.replace(QUOTED_STATEMENT, (statement) => hideValuesOfStatement(statement, shown));

/** The values in the headline, and in the indented details, which list what differs. */
function damagedValuesOf({ harm = '', details }: RealFinding): ReadonlySet<string> {
  const damage = [harm, ...details.filter((line) => line.startsWith(' '))].join('\n');
  return new Set(Array.from(hideCredentials(damage).matchAll(/"([^"\n]*)"|[\w.@-]+/g), ([word, text]) => text ?? word));
}

function hideInFinding(finding: RealFinding): RealFinding {
  const { cause, remedies = [], timeline } = finding;
  const [shown, blamed] = [damagedValuesOf(finding), cause?.statements ?? []];
  const texts = [...[...timeline, ...blamed].map(({ text }) => text), ...blamed.flatMap(({ excerpt }) => excerpt ?? [])];
  const routes = (finding.requests ?? []).flatMap(({ route, operation }) =>
    (route?.split(', then ') ?? []).map((each) => [each, hideValuesOfStatement(each, wordsOf([operation]))] as const),
  );
  const statements = texts.map((text) => text.replace(/;$/, '')).map((text) => [text, hideValuesOfStatement(text, shown)] as const);
  // Only a remedy that locks a read repeats a statement of the run.
  const commands = remedies.flatMap(({ code, query }) => [...code.filter((line) => !line.endsWith(' FOR UPDATE')), query]);
  const kept = new Set([...commands, ...blamed.map(({ source }) => source?.code)]);
  const replacements = [...new Map([...routes, ...statements])].sort(([a], [b]) => b.length - a.length);
  const hide = (text: string): string =>
    replacements.reduce((result, [statement, hidden]) => result.replaceAll(statement, () => hidden), text);
  const hidden = redactValue(finding, (text) => (kept.has(text) ? text : hide(text)));
  // `harm` replaces the summary, which could reveal the start of a long value. `harm` shows only the part that differs.
  const { details, harm, otherHarm } = hidden;
  const summary = harm ?? hidden.summary;
  const sentences = { summary, details, ...(harm && { harm }), ...(otherHarm && { otherHarm }) };
  return { ...hidden, ...redactValue(sentences, (text) => hideCredentials(hideQuoted(text, shown))) };
}

/** A place's statements contain no values, except for plain words in a Redis key or an HTTP path. */
function hideInPlace(place: Place): Place {
  const hide = (statement: string, shown: ReadonlySet<string> = new Set()): string =>
    /^[A-Z]/.test(statement) ? hideValuesOfStatement(statement, shown) : statement;
  return {
    ...place,
    request: place.request && hide(place.request, wordsOf(place.operations)),
    statement: hide(place.statement),
    following: place.following.map((statement) => hide(statement)),
  };
}

export function hideStoredValues({ findings, unconfirmed, ...others }: JudgedSearch<RealFinding>): JudgedSearch<RealFinding> {
  const comparison = others.comparison && { ...others.comparison, places: (others.comparison.places ?? []).map(hideInPlace) };
  return {
    ...redactValue({ ...others, comparison }, (text) => hideCredentials(hideQuoted(text, new Set()))),
    findings: findings.map(hideInFinding),
    unconfirmed: unconfirmed.map((each) => ({ ...each, finding: hideInFinding(each.finding) })),
  };
}
