/** What a process reads about itself and its machine in `/proc` and a few files of `/etc`, and the devices that services open. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { Life } from '../process/life.ts';

export const GIB = 2 ** 30;
export const PROCESSORS = 2;
export const MEMORY = 4 * GIB;
export const FREE = 2 * GIB;
/** Of one process. */
export const RESIDENT = GIB / 16;

/** `sink`: nothing to read, and what is written is gone. */
export type Device = 'random' | 'sink';
const devices: { readonly [path: string]: Device } = {
  '/dev/random': 'random',
  '/dev/urandom': 'random',
  ...Object.fromEntries(['null', 'stdin', 'stdout', 'stderr', 'tty'].map((name) => [`/dev/${name}`, 'sink' as const])),
};

export const deviceAt = (path: string): Device | null => devices[path] ?? null;

const kB = (bytes: number): string => `${bytes / 1024} kB`;
/** As in `/proc`: a name and a value on each line. */
const lines = (values: { readonly [name: string]: string | number }): string =>
  Object.entries(values)
    .map(([name, value]) => `${name}:\t${value}\n`)
    .join('');

const files: { readonly [path: string]: (life: Life) => string } = {
  '/proc/self/status': ({ pid }) =>
    lines({
      Name: 'node',
      State: 'R (running)',
      Pid: pid,
      PPid: 1,
      VmSize: kB(GIB),
      VmRSS: kB(RESIDENT),
      VmData: kB(RESIDENT),
      Threads: 1,
    }),
  '/proc/self/stat': ({ pid }) =>
    `${[pid, '(node)', 'R', 1, pid, pid, ...new Array(16).fill(0), GIB, RESIDENT / 4096, ...new Array(28).fill(0)].join(' ')}\n`,
  '/proc/self/limits': () =>
    [
      ['Limit', 'Soft Limit', 'Hard Limit', 'Units'],
      ['Max open files', '1024', '1048576', 'files'],
    ]
      .map(([limit = '', ...columns]) => `${limit.padEnd(26)}${columns.map((column) => column.padEnd(21)).join('')}\n`)
      .join(''),
  '/proc/self/comm': () => 'node\n',
  '/proc/self/cgroup': () => '0::/\n',
  '/proc/meminfo': () => lines({ MemTotal: kB(MEMORY), MemFree: kB(FREE), MemAvailable: kB(FREE) }),
  '/proc/cpuinfo': () => Array.from({ length: PROCESSORS }, (_, i) => `${lines({ processor: i, 'model name': 'simulated' })}\n`).join(''),
  '/proc/loadavg': ({ pid }) => `0.00 0.00 0.00 1/1 ${pid}\n`,
  '/proc/uptime': ({ nowUs }) => `${(nowUs / 1_000_000).toFixed(2)} ${(nowUs / 1_000_000).toFixed(2)}\n`,
  '/proc/sys/kernel/hostname': ({ root }) => `${root.name}\n`,
  '/etc/hostname': ({ root }) => `${root.name}\n`,
  '/etc/machine-id': ({ root }) => `${Buffer.from(root.name).toString('hex').padStart(32, '0')}\n`,
  '/etc/timezone': ({ env }) => `${env.TZ || 'UTC'}\n`,
  ...Object.fromEntries([...['0', '1', '2'].map((fd) => `/proc/self/fd/${fd}`), ...Object.keys(devices)].map((path) => [path, () => ''])),
};

/** Writes what stands at and below `path`. `placeOf`: where the host has it. Gives the path under which it is found. */
export function describe(life: Life, path: string, placeOf: (path: string) => string): string {
  const own = path.replace(/^\/proc\/(thread-self|\d+)(?=\/|$)/, (all, who) =>
    who === 'thread-self' || Number(who) === life.pid ? '/proc/self' : all,
  );
  for (const [file, textFor] of Object.entries(files)) {
    if (file !== own && !file.startsWith(`${own}/`)) continue;
    const place = placeOf(file);
    mkdirSync(dirname(place), { recursive: true });
    writeFileSync(place, textFor(life));
  }
  return own;
}
