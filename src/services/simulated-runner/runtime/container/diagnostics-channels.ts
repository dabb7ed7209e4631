/**
 * Each process has its own subscribers and stores on a channel of `node:diagnostics_channel`. The channel objects stay shared,
 * because Node.js holds its own. Their real subscribers hear only the real process.
 */
import type { AsyncLocalStorage } from 'node:async_hooks';
import diagnostics, { type Channel } from 'node:diagnostics_channel';
import { current, type Life, perLife } from '../process/life.ts';
import { simulateValue, whileSimulated } from '../process/replace.ts';

type Subscriber = (message: unknown, name: string | symbol) => void;
type Transform = (message: unknown) => unknown;

interface Subscriptions {
  /** Replaced at each change, so that a change does not affect a `publish` in progress. */
  subscribers: readonly Subscriber[];
  readonly stores: Map<AsyncLocalStorage<unknown>, Transform | undefined>;
}

const channelsOf = perLife(() => new Map<unknown, Subscriptions>());

function subscriptionsOf(life: Life, channel: unknown): Subscriptions {
  const found = channelsOf(life).get(channel) ?? { subscribers: [], stores: new Map() };
  channelsOf(life).set(channel, found);
  return found;
}

/** The error of a subscriber is an uncaught exception of its process, and does not reach the publisher. */
function throwLater(error: unknown): void {
  process.nextTick(() => {
    throw error;
  });
}

function publish(life: Life, channel: unknown, message: unknown): void {
  for (const subscriber of channelsOf(life).get(channel)?.subscribers ?? []) {
    try {
      subscriber(message, (channel as Channel).name);
    } catch (error) {
      throwLater(error);
    }
  }
}

function runStores(life: Life, [message, work, self, ...args]: readonly unknown[], channel: unknown): unknown {
  let run = (): unknown => {
    publish(life, channel, message);
    return Reflect.apply(work as () => unknown, self, args);
  };
  for (const [store, transform] of channelsOf(life).get(channel)?.stores ?? []) {
    const next = run;
    run = () => {
      let context: unknown;
      try {
        context = transform === undefined ? message : transform(message);
      } catch (error) {
        throwLater(error);
        return next();
      }
      return store.run(context, next);
    };
  }
  return run();
}

/** The scopes of Node.js 26, which a tracing channel uses, read the stores from a field of the channel. */
function exposeStores(channel: object): void {
  if (!('withStoreScope' in channel) || Object.getOwnPropertyDescriptor(channel, '_stores')?.get !== undefined) return;
  simulateValue(channel, '_stores', (life) => channelsOf(life).get(channel)?.stores);
}

function simulateMethods(prototype: object): void {
  whileSimulated(prototype, 'subscribe', (life, [subscriber], channel, original) => {
    // Node.js throws the error.
    if (typeof subscriber !== 'function') original(subscriber);
    const own = subscriptionsOf(life, channel);
    own.subscribers = [...own.subscribers, subscriber as Subscriber];
  });
  whileSimulated(prototype, 'unsubscribe', (life, [subscriber], channel) => {
    const own = subscriptionsOf(life, channel);
    const at = own.subscribers.indexOf(subscriber as Subscriber);
    if (at >= 0) own.subscribers = own.subscribers.toSpliced(at, 1);
    return at >= 0;
  });
  whileSimulated(prototype, 'bindStore', (life, [store, transform], channel) => {
    exposeStores(channel as object);
    subscriptionsOf(life, channel).stores.set(store as AsyncLocalStorage<unknown>, transform as Transform | undefined);
  });
  whileSimulated(prototype, 'unbindStore', (life, [store], channel) =>
    subscriptionsOf(life, channel).stores.delete(store as AsyncLocalStorage<unknown>),
  );
  whileSimulated(prototype, 'publish', (life, [message], channel) => publish(life, channel, message));
  whileSimulated(prototype, 'runStores', runStores);
  const real = Reflect.get(prototype, 'hasSubscribers') as boolean;
  Object.defineProperty(prototype, 'hasSubscribers', {
    configurable: true,
    get(this: Channel): boolean {
      const life = current();
      if (life === null) return real;
      const own = channelsOf(life).get(this);
      return own !== undefined && own.subscribers.length + own.stores.size > 0;
    },
  });
}

/** A channel gets this prototype with its first real subscriber. */
function activeChannelPrototype(): object {
  const channel = diagnostics.channel(Symbol('probe'));
  const subscriber = (): void => undefined;
  channel.subscribe(subscriber);
  const prototype = Object.getPrototypeOf(channel) as object;
  channel.unsubscribe(subscriber);
  return prototype;
}

export function simulateDiagnosticsChannels(): void {
  const [active, inactive] = [activeChannelPrototype(), diagnostics.Channel.prototype];
  for (const prototype of [active, inactive]) simulateMethods(prototype);
  // A channel without real subscribers would open an empty scope.
  const withStoreScope: unknown = Reflect.get(active, 'withStoreScope');
  if (typeof withStoreScope === 'function')
    whileSimulated(inactive, 'withStoreScope', (_, args, channel) => Reflect.apply(withStoreScope, channel, args));
}
