/** The lists, words and quotes of a POSIX shell (Shell Command Language, sections 2.2, 2.3 and 2.9). */

export interface ShellCommand {
  /** What joins it to the command before: `;`, `&&`, `||`, `|` or `&`. */
  readonly after: string;
  /** As they are written. A redirection and its target are one word. */
  readonly words: readonly string[];
  /** The list within parentheses. */
  readonly group?: readonly ShellCommand[];
}

const QUOTED = /'[^']*'|"(?:\\.|[^"\\])*"|\\./gs;
const EXPANSION = /\$\{[^}]*\}|\$\((?:[^()]|\([^()]*\))*\)|`[^`]*`/;
const WORD = `(?:${QUOTED.source}|${EXPANSION.source}|[^\\s;&|()<>])`;
const TOKEN = new RegExp(`\\\\\\n|#[^\\n]*|((?:\\d?[<>]+&?|&>+)[ \\t]*${WORD}*|${WORD}+)|(&&|\\|\\||[;&|()\\n])`, 'gs');
const DISCARDED_OUTPUT = /^(?:(?:\d?>>?|&>)\s*\/dev\/null|\d?>&\d)$/;
const KEYWORDS = ['if', 'for', 'while', 'until', 'case', 'function', '{', '[', '[[', '!'];

export const isRedirection = (word: string): boolean => /^(\d?[<>]|&>)/.test(word);

/** Whether a shell would only take off its quotes. */
export const isLiteral = (word: string): boolean => !/["$`*?[~<>]/.test(word.replace(/'[^']*'|"(?:\\.|[^"\\$`])*"|\\./gs, ''));

/** The names and values of the words `NAME=value` at the front of a command, and the words after them. */
export function splitAssignments(words: readonly string[]): {
  assignments: readonly (readonly [string, string])[];
  rest: readonly string[];
} {
  const end = [...words, ''].findIndex((word) => !/^[A-Za-z_]\w*=/.test(word));
  return { assignments: words.slice(0, end).map((word) => word.split(/=(.*)/s, 2) as [string, string]), rest: words.slice(end) };
}

/** Takes off quotes and backslashes. `expand` gets each part in which a shell would replace variables. */
export function unquote(word: string, expand = (text: string): string => text): string {
  const parts = /'([^']*)'|"((?:\\.|[^"\\])*)"|((?:\\.|\$\{[^}]*\}|[^'"\\])+)/gs;
  return word.replace(parts, (_, single: string | undefined, double: string | undefined, bare: string) => {
    const pieces = double?.split(/\\(["\\$`\n])/) ?? bare?.split(/\\(.)/s);
    return single ?? pieces.map((piece, i) => (i % 2 === 0 ? expand(piece) : piece.replace('\n', ''))).join('');
  });
}

function describeSpecialWord(word: string, isFirst: boolean): string | null {
  if (isFirst && KEYWORDS.includes(word)) return `the shell's \`${word}\``;
  if (isRedirection(word)) return DISCARDED_OUTPUT.test(word) ? null : 'a redirection';
  if (/\$\(|`/.test(word.replace(QUOTED, (part) => (part.startsWith('"') ? part.replace(/\\./gs, '') : ''))))
    return 'a command substitution';
  return /['"\\]/.test(word.replace(QUOTED, '')) ? 'a quote that is not closed' : null;
}

/**
 * Reads any text as far as it can. `onSpecial` is told of each piece of syntax, such as "a pipe", that goes beyond commands which are
 * joined by `;`, `&&` and `||`, are grouped by parentheses, or discard their output.
 */
export function parseScript(text: string, onSpecial: (what: string) => void = () => undefined): readonly ShellCommand[] {
  const tokens = text.matchAll(TOKEN);
  function parseList(isGroup: boolean): readonly ShellCommand[] {
    const commands: ShellCommand[] = [];
    let after = ';';
    let words: string[] | null = null;
    for (const [, word, operator] of tokens) {
      if (word !== undefined) {
        const special = describeSpecialWord(word, words === null);
        if (special !== null) onSpecial(special);
        if (words === null) {
          words = [];
          commands.push({ after, words });
        }
        if (commands.at(-1)?.group !== undefined && !isRedirection(word)) onSpecial('a function or a misplaced parenthesis');
        words.push(word);
      } else if (operator === '(') {
        if (words !== null) onSpecial('a function or a misplaced parenthesis');
        words = [];
        commands.push({ after, words, group: parseList(true) });
      } else if (operator === ')') {
        if (isGroup) return commands;
        onSpecial('a parenthesis that was not opened');
      } else if (operator !== undefined && (operator !== '\n' || words !== null)) {
        if (operator === '|' || operator === '&') onSpecial(operator === '|' ? 'a pipe' : 'a background job');
        after = operator.replace('\n', ';');
        words = null;
      }
    }
    if (isGroup) onSpecial('a parenthesis that is not closed');
    return commands;
  }
  return parseList(false);
}

/** The words of each command without their quotes, also of those in parentheses. Variables stay as they are written. */
export const wordsOfCommands = (commands: readonly ShellCommand[]): readonly (readonly string[])[] =>
  commands.flatMap(({ words, group }) => (group === undefined ? [words.map((word) => unquote(word))] : wordsOfCommands(group)));
