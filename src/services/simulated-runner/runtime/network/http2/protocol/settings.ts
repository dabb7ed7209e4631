/** The settings of one side of a connection, and the options of a session, with the defaults of nghttp2 and Node.js. */
import { DEFAULT_MAX_FRAME_SIZE, DEFAULT_TABLE_SIZE, type Setting } from '../../../../../wire/index.ts';

export const DEFAULT_WINDOW_SIZE = 65_535;
/** Also the highest stream id. */
export const MAX_WINDOW_SIZE = 0x7fff_ffff;
export const UNLIMITED = 0xffff_ffff;
const LARGEST_FRAME_SIZE = 0xff_ffff;

const NAMES = {
  1: 'headerTableSize',
  2: 'enablePush',
  3: 'maxConcurrentStreams',
  4: 'initialWindowSize',
  5: 'maxFrameSize',
  6: 'maxHeaderListSize',
  8: 'enableConnectProtocol',
} as const;

export class Settings {
  headerTableSize = DEFAULT_TABLE_SIZE;
  enablePush = 1;
  maxConcurrentStreams = UNLIMITED;
  initialWindowSize = DEFAULT_WINDOW_SIZE;
  maxFrameSize = DEFAULT_MAX_FRAME_SIZE;
  maxHeaderListSize = UNLIMITED;
  enableConnectProtocol = 0;
  /** By id, those that RFC 9113 does not define. Node.js counts `enableConnectProtocol` among them. */
  readonly custom = new Map<number, number>();

  apply(entries: readonly Setting[]): void {
    for (const [id, value] of entries) {
      if (id in NAMES) this[NAMES[id as keyof typeof NAMES]] = value;
      if (id > 6) this.custom.set(id, value);
    }
  }

  /** As `session.localSettings` and `session.remoteSettings` have them. */
  describe(custom: readonly Setting[]): object {
    return {
      headerTableSize: this.headerTableSize,
      enablePush: this.enablePush !== 0,
      initialWindowSize: this.initialWindowSize,
      maxFrameSize: this.maxFrameSize,
      maxConcurrentStreams: this.maxConcurrentStreams,
      maxHeaderListSize: this.maxHeaderListSize,
      maxHeaderSize: this.maxHeaderListSize,
      enableConnectProtocol: this.enableConnectProtocol !== 0,
      ...(custom.length === 0 ? {} : { customSettings: Object.fromEntries(custom) }),
    };
  }
}

export const overflowsWindow = ([id, value]: Setting): boolean => id === 4 && value > MAX_WINDOW_SIZE;

export function isValidSetting([id, value]: Setting, sender: 'client' | 'server'): boolean {
  if (id === 2) return value === 0 || (value === 1 && sender === 'client');
  if (id === 5) return value >= DEFAULT_MAX_FRAME_SIZE && value <= LARGEST_FRAME_SIZE;
  return id !== 8 || value <= 1;
}

const DEFAULT_LIMITS = {
  connectionWindowSize: DEFAULT_WINDOW_SIZE,
  maxHeaderListPairs: 128,
  maxOutstandingPings: 10,
  maxOutstandingSettings: 10,
  maxReservedRemoteStreams: 200,
  maxSendHeaderBlockLength: 65_536,
  /** In megabytes. */
  maxSessionMemory: 10,
  maxSessionInvalidFrames: 1000,
  maxSessionRejectedStreams: 100,
  maxSettings: 32,
  peerMaxConcurrentStreams: 100,
  streamResetBurst: 1000,
  streamResetRate: 33,
};

/** Node.js raises these to 1. */
const POSITIVE = /^(maxOutstandingSettings|maxSessionMemory|maxSettings|streamReset)/;

export type SessionOptions = Readonly<typeof DEFAULT_LIMITS> & {
  readonly strictFieldWhitespaceValidation: boolean;
  readonly remoteCustomSettings: readonly number[];
  /** Node.js tells a stream how much the program has read. Otherwise all data counts as read while the stream flows. */
  readonly reportsReads: boolean;
};

/** `given` are the options of `connect` or `createServer`, which Node.js has validated. */
export function readOptions(given: { readonly [name: string]: unknown }, reportsReads: boolean): SessionOptions {
  const limits = { ...DEFAULT_LIMITS };
  for (const name of Object.keys(limits) as (keyof typeof limits)[]) {
    const value = given[name];
    if (typeof value === 'number') limits[name] = (POSITIVE.test(name) ? Math.max(1, value) : value) >>> 0;
  }
  return {
    ...limits,
    reportsReads,
    strictFieldWhitespaceValidation: given.strictFieldWhitespaceValidation !== false,
    remoteCustomSettings: (given.remoteCustomSettings ?? []) as readonly number[],
  };
}
