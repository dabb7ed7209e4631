/** Imports a module that may define real processes. A client that a definition connects on import would reach the developer's own database. */

import { AsyncLocalStorage } from 'node:async_hooks';
import { Socket } from 'node:net';
import { basename } from 'node:path';
import { usageError } from '../shell/arguments.ts';
import { defaultExportOf } from '../shell/user-module.ts';

const ADVICE = 'which is outside the fence: connect within `prepare` or a function of `setup`, or make a seed script a step { command }';
/** The native engines of Prisma and pg-native, whose connections cannot be seen. */
const NATIVE_CLIENT = /query_engine|libpq/;

/** Throws LC_USAGE. Only the module's exports show whether it is a definition, and any other module may connect as it likes. */
export async function importGuarded(file: string, needsFence: (exported: unknown) => boolean): Promise<unknown> {
  (await import('../../services/real-runner/index.ts')).installFileRedirection();
  const importing = new AsyncLocalStorage<true>();
  const [{ connect }, { dlopen }] = [Socket.prototype, process];
  const sockets: Socket[] = [];
  let nativeClient: string | undefined;
  let isDefinition = false;
  const refusal = (what: string): Error => usageError(`${file} ${what} when it is imported, ${ADVICE}`, { file });
  Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
    const isOfModule = importing.getStore() === true;
    if (isOfModule) sockets.push(this);
    if (!isOfModule || !isDefinition) return Reflect.apply(connect, this, args);
    process.nextTick(() => this.destroy(refusal('makes a client that connects')));
    return Object.assign(this, { connecting: true });
  };
  process.dlopen = (...args) => {
    if (NATIVE_CLIENT.test(args[1])) nativeClient = basename(args[1]);
    dlopen(...args);
  };
  try {
    const exported = await importing.run(true, () => defaultExportOf(file));
    isDefinition = needsFence(exported);
    if (!isDefinition || (sockets.length === 0 && nativeClient === undefined)) return exported;
    for (const socket of sockets) socket.destroy();
    throw refusal(nativeClient === undefined ? 'opens a connection' : `loads the database client ${nativeClient}`);
  } finally {
    process.dlopen = dlopen;
    if (!isDefinition) Socket.prototype.connect = connect;
  }
}
