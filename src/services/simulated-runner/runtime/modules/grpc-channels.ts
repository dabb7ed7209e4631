/**
 * What the simulator knows of @grpc/grpc-js. A service has its own copy of the package. But a copy that the file of
 * a program imports is shared by all client processes and all runs, and with it its pool of connections. So each channel of such a copy
 * stands for one channel in each process that uses it.
 */

import nodeModule from 'node:module';
import { fileURLToPath } from 'node:url';
import { captureScope } from '../network/scopes.ts';
import { type Life, outside, perLife } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { loadedByRequire } from './module-caches.ts';

interface Channel {
  readonly credentials: unknown;
  readonly options: { readonly [name: string]: unknown };
  getTarget(): string;
  close(): void;
}

interface ChannelModule {
  readonly InternalChannel: { new (target: string, credentials: unknown, options: object): Channel; readonly prototype: Channel };
}

/** After a failed connection a channel waits for up to two minutes, and a fifth more by chance. Meanwhile its calls fail at once. */
export const LONGEST_BACKOFF_MS = 150_000;

const CHANNEL_FILE = /[\\/]@grpc[\\/]grpc-js[\\/]build[\\/]src[\\/]internal-channel\.js$/;
const METHODS = ['createCall', 'getConnectivityState', 'watchConnectivityState', 'close'] as const;
/** Both registries are global, and would keep the process beyond its run. */
const UNSHARED = { 'grpc.use_local_subchannel_pool': 1, 'grpc.enable_channelz': 0 };

const users = new WeakSet<Life>();
const separated = new WeakSet<ChannelModule>();

/** A channel that is not connected queues its calls, and later resumes them all for whoever has made it connect. */
function keepScopesOfQueuedCalls({ InternalChannel: { prototype } }: ChannelModule): void {
  for (const [queue, resume] of Object.entries({ queueCallForConfig: 'getConfig', queueCallForPick: 'doPick' }))
    whileSimulated(prototype, queue, (life, [call], _self, original) => {
      users.add(life.root);
      const scope = captureScope();
      const method = Reflect.get(Object.getPrototypeOf(call), resume) as () => void;
      Reflect.set(call as object, resume, () => scope(() => method.call(call)));
      return original(call);
    });
}

/** Call it for each file that a process loads. The package loads its server after its channel. */
export function watchGrpcChannels(url: string): void {
  if (!url.endsWith('/@grpc/grpc-js/build/src/server.js')) return;
  const loaded = loadedByRequire(fileURLToPath(new URL('internal-channel.js', url))) as { readonly exports: ChannelModule } | undefined;
  if (loaded?.exports.InternalChannel !== undefined) keepScopesOfQueuedCalls(loaded.exports);
}

/** Whether any process of the node has made a call. `life` is its main process. */
export const usesGrpc = (life: Life): boolean => users.has(life);

function separateChannels(module: ChannelModule): void {
  const { InternalChannel } = module;
  const { prototype } = InternalChannel;
  const { close } = prototype;
  const channelsOf = perLife(() => new Map<Channel, Channel>());
  const own = new WeakSet<Channel>();
  const copy = (shared: Channel): Channel => {
    // The shared channel may have found a proxy in the real environment.
    const { 'grpc.http_connect_target': target = shared.getTarget(), ...options } = shared.options;
    return new InternalChannel(String(target), shared.credentials, { ...options, ...UNSHARED });
  };
  const channelFor = (life: Life, shared: Channel): Channel => {
    const channels = channelsOf(life);
    const channel = channels.get(shared) ?? copy(shared);
    channels.set(shared, channel);
    own.add(channel);
    return channel;
  };
  for (const name of METHODS) {
    const method = Reflect.get(prototype, name) as (...args: readonly unknown[]) => unknown;
    whileSimulated(prototype, name, (life, args, self) =>
      Reflect.apply(method, own.has(self as Channel) ? self : channelFor(life, self as Channel), args),
    );
  }
  // A client may be made in one run and used in the next, so making it must draw no random number. Closing takes it off the registry.
  whileSimulated(module, 'InternalChannel', (_life, args, _self, construct) =>
    outside(() => {
      const shared = construct(...args) as Channel;
      close.call(shared);
      return shared;
    }),
  );
}

/** Call it outside the simulation, once the file of the program is loaded. */
export function separateGrpcChannels(): void {
  const { _cache: cache } = nodeModule as unknown as { _cache: { [path: string]: { readonly exports: ChannelModule } } };
  for (const path of Object.keys(cache)) {
    const module = CHANNEL_FILE.test(path) ? cache[path]?.exports : undefined;
    if (module?.InternalChannel === undefined || separated.has(module)) continue;
    separated.add(module);
    separateChannels(module);
  }
}
