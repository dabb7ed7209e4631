/** The data of a definition that a cached run depends on. Such a run may call none of the definition's functions but `env` and `state`. */
import type { CheckedService } from '../../../definition/index.ts';
import { statesOfServers } from '../../databases/lockstep/engine.ts';
import { environmentOf } from '../environment.ts';
import { instancesOf } from '../start-command.ts';

/** The fields of a program that only its searches read. All others count, also those that are added later. */
const OF_SEARCHES = ['operations', 'accept', 'ignore', 'previous'];

/** The program's part of a cache key. `engines` names the server of each database, such as `PostgreSQL 15.18`. */
export function keyOfProgram(program: CheckedService, nodes: number, engines: unknown): unknown {
  const fields = Object.entries(program).filter(([field]) => !OF_SEARCHES.includes(field));
  const variables = instancesOf(program, nodes).map((_, i) => environmentOf(program, i + 1, nodes));
  return [fields, variables, engines, statesOfServers()];
}
