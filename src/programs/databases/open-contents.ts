/** Joins the stores of all databases of a program into one `Contents`. */
import type { ProgramDatabases } from './addresses.ts';
import { type Change, COUNTER_RANGE, type Contents, MOST_COUNTERS } from './contents.ts';
import { databases } from './databases.ts';
import { type Instance, openSqliteStore } from './sqlite/contents.ts';
import { checkChangeCount, type Store } from './store.ts';

/** Call it once in a run, within a simulated client process, after the services have started and migrated. */
export async function openContents(program: ProgramDatabases, instances: readonly Instance[]): Promise<Contents> {
  const stores: Store[] = [];
  for (const name of program.databases) stores.push(...(await databases[name].contents(program.servers?.[name]?.databases?.[0])));
  stores.push(await openSqliteStore(instances));
  return {
    async takeChanges(): Promise<readonly Change[]> {
      const changes = (await Promise.all(stores.map((store) => store.takeChanges()))).flat();
      checkChangeCount(changes.length);
      return changes;
    },
    async spreadCounters(first: number, tables?: readonly string[]): Promise<void> {
      let used = 0;
      for (const { counters } of stores) {
        const length = Math.min(counters?.count ?? 0, MOST_COUNTERS - used);
        const nextValues = Array.from({ length }, (_, i) => first + COUNTER_RANGE * (used + i));
        if (length > 0) await counters?.advance(nextValues, tables);
        used += length;
      }
    },
    async viewNames(): Promise<readonly string[]> {
      const names = await Promise.all(stores.map((store) => store.viewNames?.() ?? []));
      return [...new Set(names.flat().map((name) => name.toLowerCase()))].sort();
    },
    restore: async () => (await Promise.all(stores.map((store) => store.restore()))).every(Boolean),
  };
}
