/** What the test of replicas in a browser calls there. */
import { AddWinsSet, lastWriter, MapCounter, RegisterMap, ReplicatedRecord, Replication } from '../src/libraries/crdt/index.ts';
import { answerExchange, exchange, indexedDbStorage, SavedReplica } from '../src/libraries/crdt-sync/index.ts';

const create = (name: string) =>
  new ReplicatedRecord(name, { items: (at) => new AddWinsSet<string>(at), count: (at) => new MapCounter(at) });
type List = SavedReplica<ReturnType<typeof create>>;

let list: List;

export async function open(name: string): Promise<void> {
  list = await SavedReplica.open(indexedDbStorage(name), create);
}

/** Adds items one after the other, and counts them. With `padding`, they soon need a snapshot. */
export async function add(prefix: string, count: number, padding = 0): Promise<void> {
  for (let i = 0; i < count; i++) {
    void list.publish(list.data.fields.count.add());
    await list.publish(list.data.fields.items.add(`${prefix} ${i}${' '.repeat(padding)}`));
  }
}

export const totals = (): readonly number[] => [list.data.value.items.size, list.data.value.count];
export const close = (): Promise<void> => list.close();

const serverData = create('server');
const server = new Replication(serverData, { name: 'server' });

/** Exchanges with a server that lives as long as the page, and returns the server's totals. */
export async function sync(): Promise<readonly number[]> {
  await exchange(list, (question) => answerExchange(server, question));
  return [serverData.value.items.size, serverData.value.count];
}

const result = <T>(request: IDBRequest<T>): Promise<T> =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

export async function readRecords(name: string): Promise<readonly (readonly number[])[]> {
  const database = await result(indexedDB.open(`lightcone: ${name}`));
  const records = await result<Uint8Array[]>(database.transaction('records').objectStore('records').getAll());
  database.close();
  return records.map((record) => [...record]);
}

export const deleteDatabase = async (name: string): Promise<void> => void (await result(indexedDB.deleteDatabase(`lightcone: ${name}`)));

/** Replaces the database by one with these records. */
export async function restoreRecords(name: string, records: readonly (readonly number[])[]): Promise<void> {
  await deleteDatabase(name);
  const request = indexedDB.open(`lightcone: ${name}`, 1);
  request.onupgradeneeded = () => {
    const store = request.result.createObjectStore('records', { autoIncrement: true });
    for (const record of records) store.add(Uint8Array.from(record));
  };
  (await result(request)).close();
}

export async function readRegisters(name: string): Promise<unknown> {
  const replica = await SavedReplica.open(indexedDbStorage(name), (writer) => new RegisterMap(writer, { resolve: lastWriter }));
  await replica.close();
  return [...replica.data.value].map(([key, value]) => [key, typeof value === 'object' ? JSON.stringify(value) : value]);
}
