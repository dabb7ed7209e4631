/** Splits a script of `package.json` as a POSIX shell would. Variables and substitutions stay as they are written. */

const TOKEN = /(&&|\|\||[;|&\n])|((?:\d?>&\d|\\.|"(?:\\.|[^"\\])*"|'[^']*'|\$\([^)]*\)|[^\s;|&])+)/gs;
const QUOTED = /\\(.)|"((?:\\.|[^"\\])*)"|'([^']*)'/gs;

export interface Command {
  readonly words: readonly string[];
  /** The operator before it, such as `&&`. Empty for the first. */
  readonly after: string;
}

const unquote = (word: string): string =>
  word.replace(
    QUOTED,
    (_, escaped?: string, double?: string, single?: string) => escaped ?? single ?? String(double).replace(/\\(["\\$`])/g, '$1'),
  );

export function splitScript(script: string): readonly Command[] {
  const commands = [{ words: [] as string[], after: '' }];
  for (const [, operator, word = ''] of script.matchAll(TOKEN)) {
    if (operator === undefined) commands.at(-1)?.words.push(unquote(word));
    else commands.push({ words: [], after: operator });
  }
  return commands.filter(({ words }) => words.length > 0);
}
