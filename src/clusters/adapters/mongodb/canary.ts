/** The canary's document in MongoDB. It is written with the replica set's default write concern, as an application's would be. */
import type { CanaryServer } from '../canary.ts';
import { ok, type Perform, perform, Refused } from '../completion.ts';
import type { SystemClient } from '../system.ts';
import { MongoSession } from './session.ts';

const DATABASE = 'lightcone';
const COLLECTION = 'registers';

interface Reply {
  readonly cursor?: { readonly firstBatch: readonly { readonly value?: unknown }[] };
  readonly writeErrors?: readonly { readonly code: number }[];
  readonly writeConcernError?: { readonly code: number };
}

export function mongodbCanary(server: CanaryServer, timeoutMs: number): SystemClient {
  const session = new MongoSession(server);
  // Without `maxTimeMS`, a write that waits for a majority goes on waiting after its client has gone.
  const run = async (command: object): Promise<Reply> =>
    await session.command(DATABASE, { ...command, maxTimeMS: Math.ceil(timeoutMs) }, timeoutMs);
  const functions: { readonly [f: string]: Perform } = {
    async read() {
      const { cursor } = await run({ find: COLLECTION, filter: { _id: 'canary' }, limit: 1, singleBatch: true });
      const value = cursor?.firstBatch[0]?.value;
      return ok(value === undefined ? null : Number(value));
    },
    async write({ value }) {
      const reply = await run({
        update: COLLECTION,
        updates: [{ q: { _id: 'canary' }, u: { $set: { value: Number(value) } }, upsert: true }],
      });
      // The command succeeds although its write failed, or was not replicated in time.
      const error = reply.writeErrors?.[0] ?? reply.writeConcernError;
      if (error !== undefined) throw new Refused(`MONGODB_${error.code}`, false);
      return ok();
    },
  };
  return { invoke: (operation) => perform(functions, operation), close: () => session.close() };
}

export const mongodbGrant = ({ user = 'USER' }: CanaryServer, role: string, database: string): string =>
  `db.grantRolesToUser(${JSON.stringify(user)}, [{ role: "${role}", db: "${database}" }])`;

export const mongodbCanaryGrant = (server: CanaryServer, code: string): string | undefined =>
  code === 'MONGODB_13' ? mongodbGrant(server, 'readWrite', DATABASE) : undefined;
