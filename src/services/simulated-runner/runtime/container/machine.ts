/**
 * What a process can find out about its machine: always the same one, since services put such things into answers, logs and names,
 * and some decide by them.
 */
import os from 'node:os';
import perfHooks from 'node:perf_hooks';
import v8 from 'node:v8';
import { HOME_FOLDER } from '../disk/disk.ts';
import { FREE, GIB, MEMORY, PROCESSORS, RESIDENT } from '../disk/machine-files.ts';
import { hostOf } from '../network/tcp-handle.ts';
import type { Life } from '../process/life.ts';
import { refuseWhileSimulated, simulateValue, whileSimulated } from '../process/replace.ts';

const USER = 1000;
const memoryUsage = { rss: RESIDENT, heapTotal: GIB / 32, heapUsed: GIB / 64, external: 0, arrayBuffers: 0 };

/** All numbers of `answer` are 0, except for these. */
const zeros = <T extends object>(answer: T, others: Partial<T> = {}): T =>
  Object.assign(
    Object.fromEntries(Object.entries(answer).map(([name, value]) => [name, typeof value === 'number' ? 0 : value])),
    others,
  ) as T;

const heap = {
  total_heap_size: memoryUsage.heapTotal,
  total_physical_size: memoryUsage.heapTotal,
  used_heap_size: memoryUsage.heapUsed,
  total_available_size: FREE,
  heap_size_limit: FREE,
};

/** A fixed answer for each function. Computing takes no time. */
const answers = (): readonly (readonly [owner: object, { readonly [name: string]: unknown }])[] => [
  [
    os,
    {
      availableParallelism: PROCESSORS,
      totalmem: MEMORY,
      freemem: FREE,
      loadavg: [0, 0, 0],
      release: '6.1.0',
      version: '#1',
      getPriority: 0,
    },
  ],
  // Before `memoryUsage` itself, whose replacement copies it.
  [process.memoryUsage, { rss: memoryUsage.rss }],
  [process, { memoryUsage, constrainedMemory: MEMORY, availableMemory: FREE, resourceUsage: zeros(process.resourceUsage()) }],
  [process, { cpuUsage: { user: 0, system: 0 }, threadCpuUsage: { user: 0, system: 0 } }],
  [process, { getuid: USER, geteuid: USER, getgid: USER, getegid: USER, getgroups: [USER] }],
  [process, { getActiveResourcesInfo: [], _getActiveHandles: [], _getActiveRequests: [] }],
  [v8, { getHeapStatistics: zeros(v8.getHeapStatistics(), heap), getHeapCodeStatistics: zeros(v8.getHeapCodeStatistics()) }],
  [v8, { getHeapSpaceStatistics: v8.getHeapSpaceStatistics().map((space) => zeros(space)) }],
];

/** Who runs it, and what it may do, is a matter of the real process. */
function simulateUser(): void {
  const homeOf = ({ env }: Life): string => env.HOME ?? HOME_FOLDER;
  whileSimulated(os, 'homedir', homeOf);
  whileSimulated(os, 'userInfo', (life) => ({ uid: USER, gid: USER, username: 'node', homedir: homeOf(life), shell: '/bin/sh' }));
  for (const name of ['setuid', 'seteuid', 'setgid', 'setegid', 'setgroups', 'initgroups'])
    if (name in process) whileSimulated(process, name, () => undefined);
  whileSimulated(os, 'setPriority', () => undefined);
  const masks = new WeakMap<Life, number>();
  whileSimulated(process, 'umask', (life, [mask]) => {
    const before = masks.get(life) ?? 0o022;
    if (mask !== undefined) masks.set(life, typeof mask === 'string' ? Number.parseInt(mask, 8) : Number(mask));
    return before;
  });
}

function interfacesOf(life: Life): ReturnType<typeof os.networkInterfaces> {
  const card = (address: string, mac: string, internal: boolean): os.NetworkInterfaceInfo[] => [
    { address, netmask: '255.0.0.0', family: 'IPv4', mac, internal, cidr: `${address}/8` },
  ];
  const { address, id } = hostOf(life);
  return {
    lo: card('127.0.0.1', '00:00:00:00:00:00', true),
    eth0: card(address, `02:00:00:00:00:${id.toString(16).padStart(2, '0')}`, false),
  };
}

/** The event loop is never late: all that is ever seen is the time between two looks. */
function loopDelays({ resolution = 10 }: perfHooks.EventLoopMonitorOptions = {}): perfHooks.IntervalHistogram {
  const histogram = perfHooks.createHistogram();
  const reset = histogram.reset.bind(histogram);
  const look = (): void => {
    reset();
    histogram.record(resolution * 1_000_000);
  };
  look();
  return Object.assign(histogram, { enable: () => true, disable: () => true, reset: look }) as unknown as perfHooks.IntervalHistogram;
}

function simulateEventLoop(): void {
  whileSimulated(perfHooks, 'monitorEventLoopDelay', (_, [options]) => loopDelays(options as perfHooks.EventLoopMonitorOptions));
  for (const owner of [performance, perfHooks].filter((one) => 'eventLoopUtilization' in one))
    whileSimulated(owner, 'eventLoopUtilization', ({ nowUs }) => ({ idle: nowUs / 1000, active: 0, utilization: 0 }));
  // Of garbage collections, which come when they like.
  whileSimulated(perfHooks.PerformanceObserver.prototype, 'observe', () => undefined);
}

interface Report {
  readonly header: { readonly [name: string]: unknown };
  readonly sharedObjects: readonly string[];
}

/** Packages with native parts look here for the C library. All else is of the real process. */
function simulateReport(): void {
  const { report } = process;
  let told: Pick<Report, 'header' | 'sharedObjects'> | null = null;
  whileSimulated(report, 'getReport', (_life, _args, _self, original) => {
    if (told === null) {
      Reflect.set(report, 'excludeNetwork', true);
      const { header, sharedObjects } = original() as Report;
      const names = ['nodejsVersion', 'arch', 'platform', 'glibcVersionRuntime', 'glibcVersionCompiler'].filter((name) => name in header);
      told = { header: Object.fromEntries(names.map((name) => [name, header[name]])), sharedObjects };
    }
    return structuredClone(told);
  });
  refuseWhileSimulated(report, ['writeReport'], 'a diagnostic report', 'leave it out');
}

export function simulateMachine(): void {
  simulateEventLoop();
  simulateUser();
  for (const [owner, values] of answers())
    for (const [name, value] of Object.entries(values)) if (name in owner) whileSimulated(owner, name, () => structuredClone(value));
  const processor = { model: 'simulated', speed: 0, times: { user: 0, nice: 0, sys: 0, idle: 0, irq: 0 } };
  whileSimulated(os, 'cpus', () => Array.from({ length: PROCESSORS }, () => structuredClone(processor)));
  whileSimulated(os, 'hostname', ({ root }) => root.name);
  whileSimulated(os, 'uptime', ({ nowUs }) => nowUs / 1_000_000);
  whileSimulated(os, 'networkInterfaces', interfacesOf);
  const titles = new WeakMap<Life, string>();
  simulateValue(
    process,
    'title',
    (life) => titles.get(life) ?? 'node',
    (life, title) => titles.set(life, String(title)),
  );
  simulateValue(navigator, 'hardwareConcurrency', () => PROCESSORS);
  simulateReport();
  simulateValue(process, 'pid', ({ pid }) => pid);
  simulateValue(process, 'ppid', ({ process: { parent } }) => (parent === null || parent.process.ended !== null ? 1 : parent.pid));
  // The simulation may run in a child process of a test runner.
  if (process.send !== undefined) whileSimulated(process, 'send', () => true);
}
