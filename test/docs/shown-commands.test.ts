import { describe, expect, it } from 'vitest';
import { loaded, parseArguments, verbs } from '../../src/cli/index.ts';
import { shownCommands } from './shown-commands.ts';
import { isRunnable, shownResults } from './shown-results.ts';

describe('every command that the README, the guides and the examples show', () => {
  it.each(shownCommands)('$page: $words is understood', async ({ words: [name = '', ...rest] }) => {
    const verb = verbs.find((each) => each.name === name);
    if (verb === undefined) throw new Error(`there is no verb ${name}`);
    expect(parseArguments(await loaded(verb), rest)).toBeDefined();
  });

  it('has an expected result in shown-results.ts, which has no other commands', () => {
    const runnable = new Set(shownCommands.filter(({ words }) => isRunnable(words)).map(({ words }) => words.join(' ')));
    expect(Object.keys(shownResults).sort()).toEqual([...runnable].sort());
  });

  it('runs in CI if the README shows it', () => {
    const inReadme = shownCommands.filter(({ page }) => page === 'README.md').map(({ words }) => words.join(' '));
    expect(inReadme).not.toEqual([]);
    expect(inReadme.filter((command) => shownResults[command]?.ci === false)).toEqual([]);
  });

  it('are more than a few', () => expect(shownCommands.length).toBeGreaterThan(15));
});
