/** Native addons with sockets of their own would reach real servers, past the simulated network. They never load, and are refused when used. */
import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { adapterFor } from '../modules/replaced-addons.ts';
import type { Life } from '../process/life.ts';
import { refuseOnUse, whileSimulated } from '../process/replace.ts';

const USE_JAVASCRIPT = 'use a driver that is written in JavaScript';

/** By the path of the addon, with the way out. */
const KNOWN_CLIENTS: readonly (readonly [RegExp, string])[] = [
  [/query[_-]engine[^/]*\.node$/, 'give Prisma a driver adapter such as @prisma/adapter-pg, and `engineType = "client"` before Prisma 7'],
  [/\/node_modules\/libpq\//, 'use pg without pg-native'],
  [/\/node_modules\/(odbc|msnodesqlv8|ibm_db|node-rdkafka|@confluentinc\/kafka-javascript|@valkey\/valkey-glide[^/]*)\//, USE_JAVASCRIPT],
];
/** The names of the C functions by which an addon opens a connection, as its table of symbols has them. */
const CONNECTS = /\0_?(connect|PQconnect\w+|mysql_real_connect|SQLDriverConnectW?)\0/;

const inspected = new WeakSet<Life>();

/** The process may use no addon that can connect, whether or not it is known. */
export const inspectAddonsOf = (life: Life): void => void inspected.add(life);

export function refuseNativeClients(): void {
  whileSimulated(process, 'dlopen', (life, args, _self, original) => {
    const path = String(args[1]);
    // Its native code is never loaded.
    if (adapterFor(path) !== undefined) return original(...args);
    const known = KNOWN_CLIENTS.find(([pattern]) => pattern.test(path))?.[1];
    const instead = known ?? (inspected.has(life.root) && CONNECTS.test(readFileSync(path, 'latin1')) ? USE_JAVASCRIPT : undefined);
    if (instead === undefined) return original(...args);
    const exports = refuseOnUse(life, `a native addon that opens real connections (${basename(path)})`, instead);
    return void Object.assign(args[0] as object, { exports });
  });
}
