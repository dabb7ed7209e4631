/** Passes a misspelt field and a bare value to every public function, constructor and method that takes options. */
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { root } from '../../tools/modules.ts';
import { build, withProgram } from './api-guard/compiler.ts';
import { readDeclarations } from './api-guard/declarations.ts';
import { Caller } from './options/caller.ts';
import { findOptionsParameters } from './options/find-parameters.ts';
import { matches, notOptions } from './options/not-options.ts';

build();
const found = withProgram([readDeclarations(root)], (loaded) =>
  loaded.versions.flatMap((entries) => findOptionsParameters(loaded, entries)),
);
const patterns = notOptions.flatMap((exemption) => exemption.patterns);
const parameters = found.filter((parameter) => !patterns.some((pattern) => matches(pattern, parameter)));
const caller = new Caller();
/** The fields whose misspelling gives a warning, by callee. */
const onlyWarned = new Map<string, Set<string>>();

beforeAll(() => caller.open());
afterAll(() => caller.close());

/** Ends the call at its first warning, before the callee starts its work. */
async function reactionTo(parameter: (typeof parameters)[number], options: unknown) {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation((message, details) => {
    if ((details as { code?: string } | undefined)?.code === 'LC_USAGE')
      throw Object.assign(new Error(String(message)), { code: 'warning' });
  });
  try {
    await caller.call(parameter, options);
    return { code: 'accepted', message: '' };
  } catch (error) {
    const { code, message } = error as { code?: string; message: string };
    return { code, message };
  } finally {
    spy.mockRestore();
  }
}

const misspell = (field: string) => (field.length < 3 ? field.toUpperCase() : field[0] + field);

it.each(parameters)('$callee notices each misspelt field and a bare value as argument $index', async (parameter) => {
  const code = expect.stringMatching(/^(LC_USAGE|warning)$/);
  for (const field of parameter.fields) {
    const reaction = await reactionTo(parameter, { ...caller.variantOf(parameter, field), [misspell(field)]: 1 });
    expect(reaction).toEqual({ code, message: expect.stringMatching(`[".]${misspell(field)}".*(name it|did you mean) "${field}"`) });
    if (reaction.code === 'warning') onlyWarned.set(parameter.callee, (onlyWarned.get(parameter.callee) ?? new Set()).add(field));
  }
  expect(await reactionTo(parameter, true)).toEqual({ code, message: expect.stringMatching(/(got|is|not|no mutant) true\b/) });
});

it('a misspelt field is refused, except for these fields, which guard no access, durability, condition or verdict', async () => {
  const lines = [...onlyWarned].map(([callee, fields]) => `${callee}: ${[...fields].sort().join(', ')}\n`);
  await expect(lines.sort().join('')).toMatchFileSnapshot('options/only-warned.txt');
});

it('the search finds functions, constructors, static methods and the methods of results and of contexts', () => {
  const callees = ['answerHttp', 'new Counter', 'Membership.join', 'EventStore#append', 'Store#put', 'CheckContext#eventually'];
  expect(parameters.map(({ callee }) => callee)).toEqual(expect.arrayContaining(callees));
});

it('every exemption still applies to a parameter', () => {
  expect(patterns.filter((pattern) => !found.some((parameter) => matches(pattern, parameter)))).toEqual([]);
});
