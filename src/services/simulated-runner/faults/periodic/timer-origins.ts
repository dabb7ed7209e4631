/** Records where the processes of a survey set their timers. A timer that sets itself again keeps its origin. */
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import util from 'node:util';
import { currentFlow } from '../../runtime/network/flows.ts';
import { type Life, outside, type WatchedTimer } from '../../runtime/process/life.ts';
import { processTableOf } from '../../runtime/process/process-table.ts';
import { roleOfPackage, type TimerRole } from './timer-packages.ts';

/** Ordinary rounds of operations meet shorter timers all the time. */
const SHORTEST_MS = 900;
const FRAMES = 24;
const RUNTIME_FOLDER = fileURLToPath(new URL('../../runtime/', import.meta.url));
const PACKAGE = /.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;

interface CallSite {
  readonly role: TimerRole;
  /** The package that set the timer. Null: the service's own code. */
  readonly packageName: string | null;
  /** The nearest line of the service's own code, such as `src/jobs.js:12`. Null: none was on the stack. */
  readonly line: string | null;
}

/** The timers that one place in the code has set, in one process. */
export class TimerOrigin implements CallSite {
  readonly role: TimerRole;
  readonly packageName: string | null;
  readonly line: string | null;
  /** The same in all instances of the service. */
  readonly key: string;
  readonly service: string;
  latestDelayMs = 0;
  longestDelayMs = 0;
  firings = 0;
  readonly #life: Life;
  #timers: WatchedTimer[] = [];

  constructor(life: Life, service: string, key: string, site: CallSite) {
    this.role = site.role;
    this.packageName = site.packageName;
    this.line = site.line;
    this.key = key;
    this.service = service;
    this.#life = life;
  }

  /** When its next timer fires. Infinity: none is pending. */
  get dueMs(): number {
    this.#timers = (this.#life.ended ?? this.#life.root.ended) === null ? this.#timers.filter(({ dueUs }) => dueUs !== null) : [];
    return this.#timers.reduce((earliest, { dueUs }) => Math.min(earliest, (dueUs as number) / 1000), Number.POSITIVE_INFINITY);
  }

  add(timer: WatchedTimer): void {
    this.#timers.push(timer);
    this.latestDelayMs = timer.delayMs;
    this.longestDelayMs = Math.max(this.longestDelayMs, timer.delayMs);
  }
}

function findCallSite(): CallSite {
  const sites = util.getCallSites(FRAMES).map(({ scriptName, lineNumber }) => ({
    path: scriptName.startsWith('file:') ? fileURLToPath(scriptName) : scriptName,
    lineNumber,
  }));
  const first = sites.findIndex(({ path }, i) => sites[i - 1]?.path.startsWith(RUNTIME_FOLDER) && !path.startsWith(RUNTIME_FOLDER));
  const end = sites.findIndex(({ path }, i) => i > first && path.startsWith(RUNTIME_FOLDER));
  const callers = first < 0 ? [] : sites.slice(first, end < 0 ? undefined : end);
  const [caller] = callers;
  if (caller === undefined || caller.path.startsWith('node:')) return { role: 'housekeeping', packageName: null, line: null };
  const packageName = PACKAGE.exec(caller.path)?.[1]?.replace('\\', '/') ?? null;
  const own = callers.find(({ path }) => path !== '' && !path.startsWith('node:') && !PACKAGE.test(path));
  const line = own === undefined ? null : `${outside(() => relative(process.cwd(), own.path))}:${own.lineNumber}`;
  return { role: packageName === null ? 'own' : roleOfPackage(packageName), packageName, line };
}

/** A timer has fired. */
export interface Tick {
  readonly origin: TimerOrigin;
  readonly atMs: number;
}

/** The ticks that led to the running code, the outermost first. */
export const currentTicks = (): readonly Tick[] => (currentFlow()?.timers ?? []) as readonly Tick[];

export class TimerOrigins {
  readonly all: TimerOrigin[] = [];

  /** Call it before the process runs any code. */
  watch(main: Life, service: string): void {
    this.#watch(main, service);
    processTableOf(main).listeners.push({ started: (child) => this.#watch(child, service) });
  }

  #watch(life: Life, service: string): void {
    const known = new Map<string, TimerOrigin>();
    const originAt = (site: CallSite): TimerOrigin => {
      const place = `${service} ${site.packageName} ${site.line}`;
      // A loop or a decorator registers many jobs from one line.
      const number = site.role === 'cron' ? [...known.keys()].filter((key) => key.startsWith(`${place} `)).length : 0;
      const key = `${place} ${number}`;
      const origin = known.get(key) ?? new TimerOrigin(life, service, key, site);
      if (!known.has(key)) this.all.push(origin);
      known.set(key, origin);
      return origin;
    };
    const originOf = ({ delayMs }: WatchedTimer, outer: readonly Tick[]): TimerOrigin => {
      const { origin: inner, atMs } = outer.at(-1) ?? {};
      // Reading the stack at each tick of a second would be most of the cost of a day.
      if (inner?.role === 'cron' && inner.latestDelayMs === delayMs && atMs === life.nowUs / 1000) return inner;
      const site = findCallSite();
      const isChained = site.role === 'cron' || site.role === 'shared-cron' || site.role === 'queue';
      return outer.find(({ origin }) => isChained && origin.packageName === site.packageName)?.origin ?? originAt(site);
    };
    life.watchTimer = (timer) => {
      if (timer.delayMs < SHORTEST_MS) return undefined;
      const outer = currentTicks();
      const origin = originOf(timer, outer);
      const earlier = outer.findIndex((tick) => tick.origin === origin);
      const before = earlier < 0 ? outer : outer.slice(0, earlier);
      origin.add(timer);
      return () => {
        origin.firings++;
        return [...before, { origin, atMs: life.nowUs / 1000 }];
      };
    };
  }
}
