import { describe, expect, it } from 'vitest';
import { allProgramFaults } from '../../services/definition/index.ts';
import { check } from '../check/check.ts';
import { refuseOtherOptions } from '../check/program/options.ts';
import { simulateVerb } from '../simulate/simulate.ts';
import { runInProcess as lightcone } from '../testing.ts';
import { Arguments } from './arguments.ts';
import { verbHelp } from './help.ts';
import type { Option, Verb } from './verb.ts';

const optionsUnder = (verb: Verb, heading: RegExp): Option[] =>
  verb.optionGroups?.filter((group) => heading.test(group.heading)).flatMap(({ options }) => options) ?? [];

it('the general help leads from record to check', async () => {
  const { out } = await lightcone('--help');
  expect(out).toMatch(/npx lightcone record .*\n {2}npx lightcone check lightcone\/program\.mjs /);
  expect(out.match(/(?<=^ {2})\w+(?= {2})/gm)?.slice(0, 3)).toEqual(['record', 'check', 'simulate']);
});

describe.each([simulateVerb, check])('the help of $name', (verb) => {
  const help = verbHelp(verb, 1000);

  it('begins its argument, its options and its examples with services', () => {
    expect(help).toMatch(/^Usage: npx lightcone \w+ [<[]program\|/);
    expect(/^\S.*:$/m.exec(help)?.[0]).toBe('For services with `operations` or a recording:');
    expect(help).toContain(`Examples:\n  npx lightcone ${verb.name} lightcone/program.mjs`);
  });

  it('shows exactly the options that the command accepts, each with its default', () => {
    expect(new Set(help.match(/(?<=^ {2}--)[\w-]+/gm))).toEqual(new Set([...verb.options.map(({ name }) => name), 'help']));
    for (const { summary } of verb.options) expect(help).toContain(summary.split('; default: ').at(-1));
  });
});

it('simulate without an argument asks for a program first', async () => {
  const { code, err } = await lightcone('simulate');
  expect([code, err]).toEqual([2, expect.stringContaining('simulate needs a program or a protocol: raft')]);
});

it('the help of simulate offers services only the faults that they can have', () => {
  const faults = optionsUnder(simulateVerb, /^For all services/).find(({ name }) => name === 'faults');
  expect(/commas: (.*);/.exec(faults?.summary ?? '')?.[1]?.split(', ')).toEqual(allProgramFaults);
});

it('a protocol refuses each option that the help of simulate lists only for services', async () => {
  const options = optionsUnder(simulateVerb, /^For (all services|services with)/).filter(({ name }) => name !== 'faults');
  expect(options).not.toEqual([]);
  for (const { name, kind } of options) {
    const { code, err } = await lightcone(`simulate raft --${name}${kind === 'flag' ? '' : ' x'}`);
    expect([code, err]).toEqual([2, expect.stringContaining(`--${name} is for programs`)]);
  }
});

it('a service accepts exactly the options that the help of check lists for it', () => {
  const listed = optionsUnder(check, /^For (services|all)/).map(({ name }) => name);
  for (const { name } of check.options) {
    const validate = (): void => refuseOtherOptions(new Arguments([], new Map([[name, ['1']]])), check.options, 'program.mjs');
    if (listed.includes(name)) expect(validate, name).not.toThrow();
    else expect(validate, name).toThrow(`--${name} does not apply`);
  }
});
