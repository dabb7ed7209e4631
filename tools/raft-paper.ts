/**
 * Which mutant breaks which claim of the paper: every case is run against every mutant.
 * The page docs/reference/raft-paper.md is made from the result.
 */

import { type Mutant, raftMutants } from '../src/catalog/index.ts';
import { InvariantViolation } from '../src/core/index.ts';
import { KeyValue } from '../src/ordering/index.ts';
import { ClaimFailure, type PaperCase } from '../test/protocols/raft-paper/case.ts';
import { themes } from '../test/protocols/raft-paper/cases.ts';
import { type Implementation, Lab } from '../test/protocols/raft-paper/lab.ts';

export interface PaperRow {
  readonly theme: string;
  readonly file: string;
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
  themes.flatMap(({ name, file, cases }) =>
    cases.map((paper) => ({
      theme: name,
      file,
      paper,
      brokenBy: raftMutants.filter((mutant) => breaks(mutant, paper)).map(({ id }) => id),
    })),
  );

const SHOWN = 4;

export function raftPaperPage(): string {
  const rows = paperRows();
  const count = (id: string): number => rows.filter(({ brokenBy }) => brokenBy.includes(id)).length;
  // The mutants that break fewest claims say most about a claim.
  const telling = (ids: readonly string[]): string => {
    const sorted = [...ids].sort((a, b) => count(a) - count(b) || (a < b ? -1 : 1));
    const shown = sorted.slice(0, SHOWN).map((id) => `\`${id}\``);
    return shown.join(', ') + (sorted.length > SHOWN ? ` and ${sorted.length - SHOWN} more` : '');
  };
  const tables = themes.flatMap(({ name, file }) => [
    `## ${name}`,
    '',
    `Cases in \`test/protocols/raft-paper/${file}\`.`,
    '',
    '| section | claim | broken by |',
    '|---|---|---|',
    ...rows
      .filter(({ theme }) => theme === name)
      .map(({ paper, brokenBy }) => `| ${paper.section} | ${paper.claim} | ${telling(brokenBy)} |`),
    '',
  ]);
  return [
    '# The Raft paper, claim by claim',
    '',
    'Each claim is one test, whose title is the claim with its section. Every claim is broken by at least one mutant, and every mutant',
    'breaks at least one claim. *Raft* is the extended version of the paper by Ongaro and Ousterhout, *thesis* is the dissertation of',
    'Ongaro, and *README* stands for further guarantees of `src/protocols/raft/README.md`. `npm run docs` generates this page.',
    '',
    `${rows.length} claims, ${raftMutants.length} mutants. Run them: \`npx vitest run test/protocols/raft-paper\`.`,
    '',
    ...tables,
    '## Mutants',
    '',
    'Each mutant overrides one decision. *Found* says whether the default search of the simulator finds it. If not, the column says why no',
    'run of a whole group can show it.',
    '',
    '| mutant | what it does | claims broken | found |',
    '|---|---|---|---|',
    ...raftMutants.map(
      ({ id, about, harmless }) => `| \`${id}\` | ${about} | ${count(id)} | ${harmless === undefined ? 'yes' : `no: ${harmless}`} |`,
    ),
    '',
  ].join('\n');
}
