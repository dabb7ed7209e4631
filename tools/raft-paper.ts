/**
 * Which mutant breaks which claim of the paper: every case is run against every mutant.
 * The page docs/reference/raft-paper.md summarises the cases and the mutants.
 */

import { type Mutant, raftMutants } from '../src/api/built-in-protocols/index.ts';
import { InvariantViolation } from '../src/base/core/index.ts';
import { KeyValue } from '../src/base/ordering/index.ts';
import { ClaimFailure, type PaperCase } from '../test/protocols/raft-paper/case.ts';
import { themes } from '../test/protocols/raft-paper/cases.ts';
import { type Implementation, Lab } from '../test/protocols/raft-paper/lab.ts';

export interface PaperRow {
  readonly paper: PaperCase;
  /** Ids of the mutants that make the case fail. */
  readonly brokenBy: readonly string[];
}

const limits = { maxSessions: 10, maxWaitingReads: 10 };

const implementationOf = ({ raft, replica }: Mutant): Implementation => ({
  raft,
  replica: (ordering, snapshotEvery) => new replica(ordering, new KeyValue(), { snapshotEvery, ...limits }),
});

function breaks(mutant: Mutant, paper: PaperCase): boolean {
  try {
    paper.run(new Lab(implementationOf(mutant)));
    return false;
  } catch (error) {
    // A crash says nothing about the claim.
    return error instanceof ClaimFailure || error instanceof InvariantViolation;
  }
}

export const paperRows = (): readonly PaperRow[] =>
  themes.flatMap(({ cases }) =>
    cases.map((paper) => ({
      paper,
      brokenBy: raftMutants.filter((mutant) => breaks(mutant, paper)).map(({ id }) => id),
    })),
  );

/** The sections that the cases cite, each once. In a citation such as "thesis 4.1, 6.4", a bare number continues the source before it. */
function sectionsOf(cases: readonly PaperCase[]): string {
  const cited = cases.flatMap(({ section }) =>
    section
      .replace(/ \(.*\)/, '')
      .replace(/(Raft|thesis) [\d.]+, (?=\d)/, '$&$1 ')
      .split(', '),
  );
  return [...new Set(cited)].sort((a, b) => a.localeCompare(b, 'en', { numeric: true })).join(', ');
}

export function raftPaperPage(): string {
  return [
    '# The Raft paper, claim by claim',
    '',
    `Each of ${themes.flatMap(({ cases }) => cases).length} claims is one test, whose title is the claim with its section. In a checkout,`,
    '`npx vitest run test/protocols/raft-paper --reporter verbose` runs and lists them. `npm run docs` generates this page.',
    '',
    '*Raft* is the extended version of the paper by Ongaro and Ousterhout, *thesis* is the dissertation of',
    'Ongaro, and *README* stands for further guarantees of `src/protocols/raft/README.md`.',
    '',
    '| topic | claims | sections | file in `test/protocols/raft-paper` |',
    '|---|---|---|---|',
    ...themes.map(({ name, file, cases }) => `| ${name} | ${cases.length} | ${sectionsOf(cases)} | \`${file}\` |`),
    '',
    '## Mutants',
    '',
    `Each of ${raftMutants.length} mutants overrides one decision, and \`lightcone simulate raft --mutant list\` describes them. Every claim is broken by at least`,
    'one mutant, and every mutant breaks at least one claim; `test/protocols/raft-paper/mutants.campaign.ts` checks both.',
    '',
    `The default search of the simulator finds all mutants but ${raftMutants.filter(({ harmless }) => harmless !== undefined).length}, which only cost time or messages, or change nothing that a whole group can show.`,
    'With `--json`, the list gives the reason for each of those in `harmless`.',
    '',
  ].join('\n');
}
