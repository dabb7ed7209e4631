/** A search whose seeds and serial comparison run on workers. The first run, each failure and the verdict stay on this machine. */
import { pickFields } from '../../../../base/core/index.ts';
import { plural } from '../../../../verdicts/report/index.ts';
import type { JudgedProgram } from '../findings/outcome.ts';
import { type Elsewhere, type PausingSearch, searchWith } from '../search.ts';
import type { SearchedProgram } from '../searched-program.ts';
import { keepsGoing, RUN_FIELDS } from '../seeds/seeds.ts';
import { compareOnWorkers } from './comparison-on-workers.ts';
import { writeDescription } from './description.ts';
import { fingerprintOf } from './fingerprint.ts';
import type { Dispatch, Workers } from './ordered-results.ts';
import { labelOf, listProject } from './project-files.ts';
import { runSeedsOnWorkers } from './seeds-on-workers.ts';

export interface WorkersOfSearch {
  readonly workers: Workers;
  /** The absolute path of the program. */
  readonly file: string;
  /** The real paths of the files that the search writes. Workers need not have them. */
  readonly outputs: readonly string[];
  /** Also called with each reason why the search is no pass, because a report with findings does not list them. */
  readonly onNotice: (text: string) => void;
}

/** The program must have no previous release. */
export function searchOnWorkers(simulated: SearchedProgram, asked: PausingSearch, setting: WorkersOfSearch): Promise<JudgedProgram> {
  const { workers, file, onNotice } = setting;
  const outputs = setting.outputs.map((path) => labelOf(file, path));
  const { facts, key } = fingerprintOf(simulated, listProject(file, simulated.program, outputs), workers.id);
  const gaps: string[] = [];
  const addGap = (reason: string): void => {
    gaps.push(reason);
    onNotice(reason);
  };
  let latest = 'no seed yet';
  let latestShare: number | undefined;
  const onProgress = (progress: string, share?: number): boolean => {
    latestShare = share;
    latest = progress;
    const { obstacle, joined } = workers;
    const line = obstacle === null ? `${progress}; ${plural(joined, 'worker')}` : `waiting: ${obstacle}`;
    const goesOn = asked.onProgress?.(line, obstacle === null ? share : undefined) !== false;
    // The time has then not been used for tests.
    if (!goesOn && obstacle !== null && gaps.length === 0) gaps.push(obstacle);
    return goesOn;
  };
  const dispatch: Dispatch = { workers, key, addGap, onNotice, goesOn: () => onProgress(latest, latestShare) };
  const { firstSeed, nodes, faults, jitter = false, strict, only } = asked;
  const settings = { firstSeed, nodes, faults, jitter, keepGoing: keepsGoing(simulated, asked), strict, only };
  const elsewhere: Elsewhere = {
    begin: ({ run }) => workers.describe(writeDescription({ settings, facts, outputs, firstRun: run.hash })),
    compare: (_, request) => compareOnWorkers(simulated, request, dispatch),
    gaps,
  };
  const options = pickFields(asked, RUN_FIELDS);
  return searchWith(
    simulated,
    { ...asked, onProgress, runSeeds: (range) => runSeedsOnWorkers(simulated, options, range, dispatch) },
    elsewhere,
  );
}
