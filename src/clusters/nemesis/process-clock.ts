/**
 * A wall clock for a single process. libfaketime is loaded into the process and adds an offset from a file to the
 * kernel's time. The monotonic clock is unchanged. This works for programs that get the time from the C library
 * (PostgreSQL, Node.js). Go programs ask the kernel directly, and some programs do not start with it (Redis 7.0), so
 * their clocks cannot be changed.
 */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';

/** The library for programs with threads, from Debian's package `libfaketime`. */
const NAME = join('faketime', 'libfaketimeMT.so.1');
/**
 * The number of seconds for which a value from the file is reused. Servers ask for the time too often to read the file
 * each time.
 */
const BELIEVED_SECONDS = 1;

/** null if the library is not installed. */
export function clockLibrary(): string | null {
  const folders = existsSync('/usr/lib') ? readdirSync('/usr/lib').map((name) => join('/usr/lib', name)) : [];
  return [...folders, '/usr/local/lib', '/usr/lib64'].map((folder) => join(folder, NAME)).find((path) => existsSync(path)) ?? null;
}

export class ProcessClock {
  /** The environment variables for `spawn`. */
  readonly env: { readonly [name: string]: string };
  readonly #path: string;
  #offsetMs = 0;

  /** `path` is a file that the process can read. Throws LC_ENVIRONMENT if the library is not installed. */
  constructor(path: string) {
    const library = clockLibrary();
    if (library === null)
      throw new LightconeError('LC_ENVIRONMENT', 'a clock of its own needs libfaketime: apt-get install libfaketime', {
        package: 'libfaketime',
      });
    this.#path = path;
    this.env = {
      LD_PRELOAD: library,
      FAKETIME_TIMESTAMP_FILE: path,
      FAKETIME_CACHE_DURATION: String(BELIEVED_SECONDS),
      DONT_FAKE_MONOTONIC: '1',
    };
    this.jump(0);
  }

  /** The difference from the kernel's clock; negative if this clock is behind. */
  get offsetMs(): number {
    return this.#offsetMs;
  }

  /** Takes effect within about a second, and remains after a restart of the process. */
  jump(byMs: number): void {
    this.#offsetMs += byMs;
    const seconds = this.#offsetMs / 1000;
    writeFileSync(this.#path, `${seconds < 0 ? '' : '+'}${seconds}\n`, { mode: 0o644 });
  }
}
