import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { loaded, parseArguments, verbs } from '../../src/cli/index.ts';
import { root } from '../../tools/modules.ts';
import { shownCommands } from './shown-commands.ts';
import { isRunnable, shownResults } from './shown-results.ts';

async function expectUnderstood([name = '', ...rest]: readonly string[]): Promise<void> {
  const verb = verbs.find((each) => each.name === name);
  if (verb === undefined) throw new Error(`there is no verb ${name}`);
  expect(parseArguments(await loaded(verb), rest)).toBeDefined();
}

describe('every command that the README, the manual and the examples show', () => {
  it.each(shownCommands)('$page: $words is understood', ({ words }) => expectUnderstood(words));

  it('has an expected result in shown-results.ts, which has no other commands', () => {
    const runnable = new Set(shownCommands.filter(({ words }) => isRunnable(words)).map(({ words }) => words.join(' ')));
    expect(Object.keys(shownResults).sort()).toEqual([...runnable].sort());
  });

  it.each(readFileSync(join(root, 'skills/lightcone/SKILL.md'), 'utf8').match(/(?<=^npx lightcone )[^>\n]+/gm) ?? ['none'])(
    "the skill's `%s` is understood",
    (typed) => expectUnderstood(typed.match(/'[^']*'|\S+/g) ?? []),
  );

  it('are more than a few', () => expect(shownCommands.length).toBeGreaterThan(15));
});
