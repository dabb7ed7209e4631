/** What a child process has of the channel to its parent: `process.send`, `disconnect`, `connected` and `channel`. */
import type { EventEmitter } from 'node:events';
import util from 'node:util';
import { claimProcessProperty } from '../process/process-properties.ts';
import type { PipeHandle } from './pipe-handle.ts';

/** Node's own function, which gives `target` the fields below. */
export type SetupChannel = (target: object, pipe: PipeHandle, serialization: string) => { refCounted(): void; unrefCounted(): void };

interface Target extends EventEmitter {
  send(...args: readonly unknown[]): boolean;
  disconnect(): void;
  readonly connected: boolean;
  readonly channel: unknown;
}

const FIELDS = ['send', 'disconnect', 'connected', 'channel'] as const;
const EVENT_METHODS = ['on', 'once', 'off', 'removeListener', 'emit', 'listeners', 'listenerCount'];
const hasRealChannel = process.send !== undefined;

/** The module hooks of a test runner run within simulated processes, and use the real `process.send`, which asks `process.connected`. */
const isAskedByRealChannel = (): boolean =>
  hasRealChannel && util.getCallSites(3, { sourceMap: false })[2]?.scriptName === 'node:internal/child_process';

function define(name: (typeof FIELDS)[number], property: PropertyDescriptor): void {
  Reflect.defineProperty(process, name, { ...property, configurable: true, enumerable: true });
}

function deleteFields(): void {
  for (const field of FIELDS) {
    claimProcessProperty(field);
    Reflect.deleteProperty(process, field);
  }
}

/** Call it within a child or a thread, before its own code. The real process may have a channel, as under a test runner. */
export function hideRealChannel(): void {
  deleteFields();
  if (hasRealChannel) define('connected', { get: () => isAskedByRealChannel() || undefined });
}

/** Call it within the child, before its own code. Without a pipe, the child has no channel. */
export function openParentChannel(pipe: PipeHandle | null, setupChannel: SetupChannel): void {
  if (pipe === null) return hideRealChannel();
  deleteFields();
  const target = connect(pipe, setupChannel);
  define('connected', { get: () => target.connected || isAskedByRealChannel() });
  define('channel', { get: () => target.channel });
  define('send', { value: target.send.bind(target), writable: true });
  define('disconnect', { value: target.disconnect.bind(target), writable: true });
}

function connect(pipe: PipeHandle, setupChannel: SetupChannel): Target {
  const serialization = process.env.NODE_CHANNEL_SERIALIZATION_MODE ?? 'json';
  delete process.env.NODE_CHANNEL_FD;
  delete process.env.NODE_CHANNEL_SERIALIZATION_MODE;
  // It has the events of `process`, and the state of the channel. To inherit from `process` would make each switch of processes slow.
  const forward =
    (name: string) =>
    (...args: readonly unknown[]): unknown => {
      const result: unknown = Reflect.apply(Reflect.get(process, name), process, args);
      return result === process ? target : result;
    };
  const target = Object.fromEntries(EVENT_METHODS.map((name) => [name, forward(name)])) as unknown as Target;
  pipe.unref();
  const control = setupChannel(target, pipe, serialization);
  const [takeSockets] = target.listeners('internalMessage') as [() => void];
  target.off('internalMessage', takeSockets).on('internalMessage', takeSockets.bind(target));
  const needsChannel = (name: unknown): boolean => name === 'message' || name === 'disconnect';
  target.on('newListener', (name) => needsChannel(name) && control.refCounted());
  target.on('removeListener', (name) => needsChannel(name) && control.unrefCounted());
  return target;
}
