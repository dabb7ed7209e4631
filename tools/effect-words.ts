/** Generates `src/verdicts/report/effect-words.ts` from the table of faults. Reports run in a browser, and cannot import that table. */
import { effects, stepWords } from '../src/services/simulated-runner/testing.ts';

const quoted = (text: string): string => (text.includes("'") ? JSON.stringify(text) : `'${text}'`);
const keyOf = (name: string): string => (/^[a-z]+$/.test(name) ? name : quoted(name));

export function effectWordsFile(): string {
  const all = [...effects.values()];
  return [
    '/** The words of the faults of simulated services. `npm run docs` generates this file from the table in `src/services/simulated-runner/faults`. */',
    '',
    'export const effectWords: { readonly [name: string]: string } = {',
    ...all.map(({ name, words }) => `  ${keyOf(name)}: ${quoted(words)},`),
    ...Object.entries(stepWords).map(([name, words]) => `  ${keyOf(name)}: ${quoted(words)},`),
    '};',
    '',
    '/** Aimed at a request, these hit its receiver. */',
    'export const peerEffects: readonly string[] = [',
    ...all.flatMap(({ name, hitsPeer }) => (hitsPeer === true ? [`  ${quoted(name)},`] : [])),
    '];',
    '',
  ].join('\n');
}
