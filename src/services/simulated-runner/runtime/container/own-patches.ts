/**
 * The functions of Node.js that instrumentation and frameworks replace most often. A replacement is in place only while its own process
 * runs, so that one node's tracer does not see the requests and modules of another. To compare all built-in functions after each
 * event would be too slow: the others stay shared until the run ends (`process/patches.ts`).
 */
import http from 'node:http';
import https from 'node:https';
import nodeModule from 'node:module';
import net from 'node:net';
import { type Life, onSwitch, perLife } from '../process/life.ts';

type Owner = { [name: string]: unknown };

const patched = (): readonly (readonly [object, string])[] => [
  [nodeModule, '_load _resolveFilename _findPath'],
  [nodeModule.prototype, 'require _compile'],
  [Reflect.get(nodeModule, '_extensions') as object, '.js'],
  [process, 'cwd chdir emit reallyExit emitWarning getBuiltinModule'],
  [console, 'log info warn error debug trace'],
  [http, 'request get createServer'],
  [https, 'request get'],
  [http.Server.prototype, 'emit'],
  [net.Socket.prototype, 'connect'],
];

export function separatePatches(): void {
  const slots = patched().flatMap(([owner, names]) => names.split(' ').map((name) => ({ owner: owner as Owner, name })));
  /** The functions of the real world, by slot, while a process runs. */
  const real: unknown[] = [];
  const patchesOf = perLife(() => new Map<number, PropertyDescriptor>());
  const takeOff = (life: Life): void => {
    const patches = patchesOf(life);
    for (const [i, { owner, name }] of slots.entries()) {
      const patch = owner[name] === real[i] ? undefined : Object.getOwnPropertyDescriptor(owner, name);
      if (patch === undefined) continue;
      patches.set(i, patch);
      const isInherited = (Object.getPrototypeOf(owner) as Owner | null)?.[name] === real[i];
      if (isInherited) delete owner[name];
      else Object.defineProperty(owner, name, { value: real[i], writable: true, configurable: true });
    }
  };
  const putOn = (life: Life): void => {
    for (const [i, { owner, name }] of slots.entries()) real[i] = owner[name];
    for (const [i, property] of patchesOf(life)) {
      const { owner, name } = slots[i] as (typeof slots)[number];
      Object.defineProperty(owner, name, property);
    }
    patchesOf(life).clear();
  };
  let placed: Life | null = null;
  onSwitch((life) => {
    if (placed !== null) takeOff(placed);
    // The scenario of a test may replace functions for its test runner.
    placed = life?.listener === null ? life : null;
    if (placed !== null) putOn(placed);
  });
}
