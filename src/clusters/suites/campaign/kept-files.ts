/** The files that a campaign keeps of a run that did not pass: its scenario, report, trace, and the host's log. */
import { copyFileSync, existsSync, linkSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Scenario } from '../../../verdicts/scenario/index.ts';
import { scenarioYaml } from '../scenario-file.ts';

/** Names of files in the run's own directory. Files with other names are never copied. */
export const keptFiles: readonly string[] = ['report.json', 'trace.jsonl', 'run.log', 'nemesis.log'];

/** `run-0003`. Attempts to shrink a schedule have other names. */
export const runName = (run: number): string => `run-${String(run + 1).padStart(4, '0')}`;

/** Creates the folder of a run, with the scenario that the run starts from. */
export function layOut(folder: string, name: string, scenario: Scenario): string {
  const path = join(folder, name);
  mkdirSync(path, { recursive: true });
  const file = join(path, 'scenario.yaml');
  writeFileSync(file, scenarioYaml(scenario));
  return file;
}

/**
 * Copies the files that exist from the run's own directory. Uses hard links where the file system has them, because
 * traces are large.
 */
export function keepFrom(directory: string, folder: string): void {
  mkdirSync(folder, { recursive: true });
  for (const name of keptFiles) {
    const [from, to] = [join(directory, name), join(folder, name)];
    if (!existsSync(from)) continue;
    rmSync(to, { force: true });
    try {
      linkSync(from, to);
    } catch {
      copyFileSync(from, to);
    }
  }
}
