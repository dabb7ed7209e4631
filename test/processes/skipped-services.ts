/** Searches of small services with skipped time and all faults. */
import { allProgramFaults } from '../../src/services/definition/index.ts';
import { faultsAskedBy } from '../../src/services/faults/index.ts';
import { type RealResult, type SearchOptions, whyNoFence, whyNoSkipping } from '../../src/services/real-runner/index.ts';
import { programIn, search, shop, writeProject } from './projects.ts';

export const cannotSkip = (whyNoFence() ?? (await whyNoSkipping())) !== null;

/** In a service: sends a POST to the bank, and throws unless it succeeds. */
export const BANK = `const bank = async (path, more) => {
  const { ok } = await fetch('http://bank.example/' + path, { method: 'POST', body: '{}', ...more });
  if (!ok) throw new Error('unavailable');
};
const sleep = require('node:timers/promises').setTimeout;`;

export function searchWithSkipping(
  files: { readonly [name: string]: string },
  definition: object,
  options: Partial<SearchOptions> = {},
): Promise<RealResult> {
  const hosts = { 'http://bank.example': () => Response.json({}) };
  const interruptions = faultsAskedBy(allProgramFaults).filter((name) => name !== 'lag');
  return search(programIn(writeProject(files), { ...shop, hosts, ...definition }), { interruptions, ...options });
}

/** The findings with their causes, the gaps, and the work that the search did not finish. */
export const verdictOf = ({ findings, gaps, left }: RealResult): readonly string[] => [
  ...findings.map(({ name, cause }) => `${name} (${cause?.kind})`),
  ...gaps,
  ...left,
];
