/** For tests: observations made by hand, of a cluster with a primary `a` and standbys. */

import { findTruth } from './graph/one-truth.ts';
import type { Observation } from './polling/observation.ts';
import type { Answer, View } from './polling/view.ts';

export { etcdWords } from './systems/etcd/words.ts';
export { mongodbWords } from './systems/mongodb/words.ts';
export { mysqlWords } from './systems/mysql/words.ts';
export type { Columns as PostgresColumns } from './systems/postgres/status-reader.ts';
export { postgresWords } from './systems/postgres/words.ts';
export { redisWords } from './systems/redis/words.ts';

export const server = (node: string, role: Answer['role'], epoch = 1, more: Partial<Answer> = {}): Answer => ({
  node,
  role,
  epoch,
  cluster: '7',
  instance: node,
  position: 100,
  heldBack: null,
  receives: true,
  ...more,
});

export function observed(atMs: number, views: readonly View[], more: Partial<Observation> = {}): Observation {
  return { cluster: 'orders', atMs, views, finding: findTruth(views), measures: [], troubles: [], ...more };
}

export const healthy = (atMs: number, more: Partial<Observation> = {}): Observation =>
  observed(atMs, [server('a', 'primary'), server('b', 'standby'), server('c', 'standby')], more);

export const splitBrain = (atMs: number, more: Partial<Observation> = {}): Observation =>
  observed(atMs, [server('a', 'primary'), server('b', 'primary', 2), server('c', 'standby', 2)], more);
export { readAdmission } from './systems/postgres/admission.ts';
