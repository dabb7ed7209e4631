/** The newest result of each part of each bug, kept in the cache, so that a run resumes and a record can be put together from parts. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../tools/modules.ts';
import type { Bug } from './catalog.ts';
import { cache, fingerprint } from './install.ts';
import type { Outcome, Part } from './outcome.ts';

export interface Result extends Outcome {
  readonly commit: string;
  /** Of the code that was measured: Lightcone's sources, with changes that are not committed. */
  readonly sources: string;
  /** Of the bug's service and versions. */
  readonly service: string;
  /** The seeds that it was allowed, or the CPU seconds of a stress test. */
  readonly limit: number;
}

const MEASURED = ['src', 'native'];
const folder = join(cache, 'results');
const fileOf = (bug: Bug, part: Part): string => join(folder, `${bug.name}-${part}.json`);

export type Checkout = Pick<Result, 'commit' | 'sources'>;

export function currentCheckout(): Checkout {
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: root, encoding: 'utf8', maxBuffer: 2 ** 28 }).trim();
  const trees = git('rev-parse', ...MEASURED.map((path) => `HEAD:${path}`));
  const changes = git('diff', 'HEAD', '--', ...MEASURED);
  return {
    commit: `${git('rev-parse', '--short', 'HEAD')}${changes === '' ? '' : '+'}`,
    sources: createHash('sha256').update(trees).update(changes).digest('hex').slice(0, 12),
  };
}

/** Undefined if there is none for the bug's present service. */
export function savedResult(bug: Bug, part: Part): Result | undefined {
  if (!existsSync(fileOf(bug, part))) return undefined;
  const result = JSON.parse(readFileSync(fileOf(bug, part), 'utf8')) as Result;
  return result.service === fingerprint(bug) ? result : undefined;
}

export function saveResult(bug: Bug, part: Part, result: Omit<Result, 'service'>): void {
  mkdirSync(folder, { recursive: true });
  const file = fileOf(bug, part);
  writeFileSync(`${file}.new`, JSON.stringify({ ...result, service: fingerprint(bug) }, null, 2));
  renameSync(`${file}.new`, file);
}
