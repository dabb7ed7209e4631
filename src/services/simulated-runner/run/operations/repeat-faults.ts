/**
 * A pool that leaks one connection for each fault still works after one fault. So before the probe, the faults that broke a connection
 * hit the same request again, more often than a usual pool has connections.
 */
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import type { Incident } from '../../faults/incident.ts';
import { isIncident } from '../../faults/kinds.ts';
import type { Production } from '../production.ts';
import { isServerFailure, type ProbeRequest, type Repetitions } from './probe.ts';

/** The pools of pg, mysql2, Knex and postgres.js have ten connections by default. */
const REPETITIONS = 12;
/** The effects that end one connection at once, and leave nothing to heal. */
const BREAKING = ['reset', 'close', 'truncate', 'terminate'];

const breaksOneConnection = (fault: Fault): fault is Fault & Incident =>
  isIncident(fault) && BREAKING.includes(fault.name) && fault.options?.moment !== undefined;

/** Calls the operations that failed in the run, on one instance. Gives a fault up when it misses, or when a process ends. */
export async function repeatFaults(
  production: Production,
  faults: readonly Fault[],
  { history, urls: [url = ''], call }: Pick<ProbeRequest, 'history' | 'urls' | 'call'>,
): Promise<Repetitions> {
  const { supervisor } = production;
  const { exits } = supervisor;
  const failed = new Map(history.filter(({ error }) => isServerFailure(error)).map(({ name, round }) => [name, round]));
  let lastId = Math.max(0, ...history.map(({ id }) => id));
  let mostHits = 0;
  for (const incident of faults.filter(breaksOneConnection)) {
    let hits = 0;
    for (const [name, round] of failed)
      while (hits < REPETITIONS && supervisor.exits === exits) {
        const withdraw = production.aimOnce(incident);
        await call({ name, url, round, id: ++lastId });
        if (!withdraw()) break;
        hits++;
      }
    mostHits = Math.max(mostHits, hits);
  }
  return { lastId, mostHits };
}
