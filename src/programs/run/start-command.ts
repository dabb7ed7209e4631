/** What `node` does with the command that starts an instance. */
import { realpathSync } from 'node:fs';
import type { CheckedService } from '../definition/definition.ts';
import { type Instance, PORT } from '../definition/deployment.ts';
import { load } from '../modules/load.ts';
import { type Life, outside } from '../process/life.ts';

/** The first `count` instances of a program. */
export const instancesOf = ({ instances, entry, port = PORT }: CheckedService, count: number): readonly Instance[] =>
  instances?.slice(0, count) ??
  Array.from({ length: count }, (_, i) => ({ name: `n${i + 1}`, service: null, entry, port, env: undefined }));

/** Resolves when the entry has run to its end. */
export function runStartCommand(life: Life, { entry }: Instance): Promise<unknown> {
  life.main = outside(() => realpathSync(entry));
  return load(entry.href);
}
