/** The committed table of the long tests (`*.campaign.ts`), with the latest run of each. Times are UTC, and sort as text. */
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LightconeError } from '../../src/base/core/index.ts';

export const TABLE = 'test/long-tests.md';

const RESULTS = ['passed', 'failed', 'skipped', 'interrupted'] as const;
export type Result = (typeof RESULTS)[number];

export interface LatestRun {
  readonly result: Result;
  readonly commit: string;
  readonly date: string;
  /** A lower bound if the run was interrupted, and null if its end was not seen. */
  readonly seconds: number | null;
  readonly lastPass: string | null;
}

/** By the path of each long test. Null stands for a test that has never run. */
export type Table = Map<string, LatestRun | null>;

const HEADER = `# Long tests

The latest run of each campaign. \`npm run test:all\` writes this table, and [CONTRIBUTING](../CONTRIBUTING.md#long-tests) explains it.

| test | result | commit | date (UTC) | seconds | last pass (UTC) |
|---|---|---|---|---:|---|
`;
const NEVER_RUN = 'never run';

function parseRun(line: string, [name, commit = '', date = '', seconds = '', lastPass = '']: readonly string[]): LatestRun | null {
  if (name === NEVER_RUN) return null;
  const result = RESULTS.find((each) => each === name);
  if (result === undefined || !/^\d*$/.test(seconds))
    throw new LightconeError('LC_FILE', `${TABLE} has a row that cannot be read, so correct or delete it: ${line}`);
  return { result, commit, date, seconds: seconds === '' ? null : Number(seconds), lastPass: lastPass === '' ? null : lastPass };
}

/** Has exactly the long tests that exist in `root`: rows of deleted files are dropped, and new files are added. */
export function readTable(root: string): Table {
  const paths = globSync('{src,test,web}/**/*.campaign.ts', { cwd: root }).map((path) => path.replaceAll('\\', '/'));
  const table: Table = new Map(paths.sort().map((path) => [path, null]));
  const file = join(root, TABLE);
  for (const line of existsSync(file) ? readFileSync(file, 'utf8').split('\n') : []) {
    const [, path = '', ...cells] = line.split('|').map((cell) => cell.trim());
    if (table.has(path)) table.set(path, parseRun(line, cells));
  }
  return table;
}

export function writeTable(root: string, table: Table): void {
  const rows = [...table].map(([path, run]) => {
    const cells = [path, run?.result ?? NEVER_RUN, run?.commit, run?.date, run?.seconds, run?.lastPass];
    return `| ${cells.join(' | ')} |\n`;
  });
  writeFileSync(join(root, TABLE), HEADER + rows.join(''));
}
