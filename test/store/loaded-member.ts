/** A member of the store in a process of its own, which writes keys on request and measures its event loop's pauses. */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { MemberStats } from '../../src/libraries/store/member/index.ts';
import type { ServerConfig } from '../../src/libraries/store/server/index.ts';
import { StoreServer } from '../../src/libraries/store/server/testing.ts';

export interface Report extends MemberStats {
  readonly isLeader: boolean;
  readonly term: number;
  readonly appliedIndex: number;
  readonly written: number;
  readonly longestPauseMs: number;
  /** The most CPU time that the main thread used in one turn. Unlike a pause, it does not include waiting for a core. */
  readonly longestTurnCpuMs: number;
  readonly rssMb: number;
  readonly diskMb: number;
}

/** `writers`: so many loops put values of 256 bytes to the keys 0 to `keys` - 1 in turn, until the next order. */
export interface Order {
  readonly writers: number;
  readonly keys: number;
}

const server = await StoreServer.start(JSON.parse(process.argv[2] as string) as ServerConfig, {
  log: () => {},
  stopped: (error) => {
    throw error;
  },
});
const pauses = monitorEventLoopDelay({ resolution: 2 });
pauses.enable();
let longestTurnCpuMs = 0;
let cpuMs: number | undefined;
setInterval(() => {
  const { user, system } = process.threadCpuUsage();
  const nowMs = Math.round((user + system) / 1000);
  longestTurnCpuMs = Math.max(longestTurnCpuMs, nowMs - (cpuMs ?? nowMs));
  cpuMs = nowMs;
}, 2);
let order: Order = { writers: 0, keys: 1 };
let next = 0;
let written = 0;

function write(of: Order): void {
  if (of !== order) return;
  const number = next++;
  server.store.write({ put: { key: `/keys/${number % of.keys}`, value: String(number).padEnd(256, '.') } }, (answer) => {
    if ('header' in answer) written++;
    write(of);
  });
}

process.on('disconnect', () => process.exit());
process.on('message', (message: Order) => {
  order = message;
  for (let i = 0; i < order.writers; i++) write(order);
});
setInterval(() => {
  const { member, isLeader } = server.store;
  const { term, appliedIndex, stats, diskBytes } = member;
  const sizes = { rssMb: Math.round(process.memoryUsage.rss() / 1e6), diskMb: Math.round(diskBytes / 1e6) };
  process.send?.({
    ...stats,
    ...sizes,
    isLeader,
    term,
    appliedIndex,
    written,
    longestTurnCpuMs,
    longestPauseMs: Math.round(pauses.max / 1e6),
  } satisfies Report);
}, 100);
