import { execFileSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isLiteral, isRedirection, parseScript, type ShellCommand, unquote, wordsOfCommands } from './shell-syntax.ts';

function specialsIn(script: string): readonly string[] {
  const found: string[] = [];
  parseScript(script, (what) => found.push(what));
  return found;
}

interface Written {
  readonly text: string;
  readonly value: string;
}

const QUOTINGS: readonly ((value: string) => string)[] = [
  (value) => `'${value.replaceAll("'", "'\\''")}'`,
  (value) => `"${value.replace(/["$`]|\\(?![a ])/g, '\\$&')}"`,
  (value) => `"\\\n${value.replace(/["\\$`]/g, '\\$&')}"`,
  (value) => `''${value.replace(/[^\w#=]/g, (character) => (character === '\n' ? "'\n'" : `\\${character}`))}`,
];
const part = fc
  .tuple(fc.string({ unit: fc.constantFrom(...'a2 \t\n=#&|;<>(){}*~"\'\\$`'), maxLength: 4 }), fc.constantFrom(...QUOTINGS))
  .map(([value, quote]): Written => ({ text: quote(value), value }));
const word = fc
  .tuple(fc.array(part, { minLength: 1, maxLength: 3 }), fc.constantFrom('', '\\\n'))
  .map(([parts, joint]): Written => ({ text: parts.map(({ text }) => text).join(joint), value: parts.map(({ value }) => value).join('') }));

/** Lists of the commands `yes` and `no`, which print their arguments. The first succeeds, and the second fails. */
const { script } = fc.letrec<{ script: string; command: string }>((tie) => ({
  command: fc.oneof(
    { maxDepth: 2 },
    {
      weight: 4,
      arbitrary: fc
        .tuple(fc.constantFrom('yes', 'no'), fc.array(word, { maxLength: 3 }), fc.constantFrom(' ', ' \t', ' \\\n '))
        .map(([name, words, space]) => [name, ...words.map(({ text }) => text)].join(space)),
    },
    {
      weight: 1,
      arbitrary: fc.tuple(tie('script'), fc.constantFrom('', ' 2>&1', ' 2> /dev/null')).map(([text, end]) => `( ${text})${end}`),
    },
  ),
  script: fc
    .array(fc.tuple(fc.constantFrom(';', '\n', '&&', ' || ', ' &&\n\n', " # it's `a` comment\n"), tie('command')), {
      minLength: 1,
      maxLength: 4,
    })
    .map((items) => items.flat().slice(1).join('')),
}));

/** Returns whether the list succeeds. */
function run(commands: readonly ShellCommand[], output: string[]): boolean {
  let succeeds = true;
  for (const { after, words, group } of commands) {
    if (after === (succeeds ? '||' : '&&')) continue;
    const [name, ...args] = words.filter((each) => !isRedirection(each)).map((each) => unquote(each));
    if (group === undefined) output.push(`${args.map((arg) => `[${arg}]`).join('')}.`);
    succeeds = group === undefined ? name === 'yes' : run(group, output);
  }
  return succeeds;
}

describe('the parser of scripts', () => {
  it('gives back the words that were quoted', () => {
    const commands = fc.array(fc.array(word, { minLength: 1, maxLength: 4 }), { minLength: 1, maxLength: 4 });
    const property = fc.property(commands, fc.constantFrom(' && ', ';', '|', '\n', '&'), (written, operator) => {
      const parsed = parseScript(written.map((words) => words.map(({ text }) => text).join(' ')).join(operator));
      expect(wordsOfCommands(parsed)).toEqual(written.map((words) => words.map(({ value }) => value)));
      expect(parsed.flatMap(({ words }) => words.filter((each) => !isLiteral(each)))).toEqual([]);
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  });

  it.skipIf(process.platform === 'win32')('finds the commands and arguments that the real sh runs (not on Windows)', () => {
    const scripts = fc.sample(script, { seed: 1, numRuns: 300 });
    const functions = 'yes() { for a; do printf "[%s]" "$a"; done; printf .; }\nno() { yes "$@"; false; }\n';
    const printed = execFileSync('sh', { input: functions + scripts.map((text) => `${text}\nprintf @\n`).join(''), encoding: 'utf8' });
    for (const [i, text] of scripts.entries()) {
      const output: string[] = [];
      run(parseScript(text), output);
      expect([output.join(''), specialsIn(text)], text).toEqual([printed.split('@')[i], []]);
    }
  });

  it.each([
    ['a | b', 'a pipe'],
    ['a &', 'a background job'],
    ['a > log', 'a redirection'],
    ['a<in', 'a redirection'],
    ['a > /dev/nullish', 'a redirection'],
    ['a $(b | c $(d))', 'a command substitution'],
    ['a "`b`"', 'a command substitution'],
    ["a 'b", 'a quote that is not closed'],
    ['a; if b', "the shell's `if`"],
    ['a() (b)', 'a function or a misplaced parenthesis'],
    ['(a) b', 'a function or a misplaced parenthesis'],
    ['(a', 'a parenthesis that is not closed'],
    ['a)', 'a parenthesis that was not opened'],
  ])('names what is special in %s', (text, what) => {
    expect(new Set(specialsIn(text))).toEqual(new Set([what]));
  });

  it('keeps an expansion, and a redirection with its target, as one word', () => {
    const words = [`A=$\{B:-c d}`, '$(e; f)', '`g h`', '2>&1', '> log', '&>all'];
    expect(parseScript(words.join(' '))).toEqual([{ after: ';', words }]);
  });
});

it.each(['$A', '"$A"', `"'$A'"`, '*.js', '~', '`a`', '>/dev/null'])('%s is no literal word', (text) => {
  expect(isLiteral(text)).toBe(false);
});

it('variables are expanded within double quotes, but not within single ones or after a backslash', () => {
  expect(unquote(`$A"$A\\$A"'$A'\\$A`, (text) => text.replaceAll('$A', '1'))).toBe('11$A$A$A');
});
