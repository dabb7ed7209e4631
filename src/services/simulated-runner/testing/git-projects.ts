/** For tests: a project in a real git repository, with a cache folder of its own. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { checkedOperations } from '../../definition/index.ts';
import { withoutRepository } from '../run/releases/git.ts';
import { previousReleaseOf, type ReleaseOptions } from '../run/releases/previous-release.ts';
import type { PreviousRelease } from '../run/releases/release.ts';

/** An object is written as JSON. */
export type Files = { readonly [path: string]: string | object };

const SETTINGS = ['user.name=Test', 'user.email=test@example.com', 'commit.gpgSign=false', 'protocol.file.allow=always'];

export class TestProject {
  /** Holds the project's folder `shop`, and the cache. */
  readonly outer = realpathSync(mkdtempSync(join(tmpdir(), 'lightcone-release-')));
  readonly folder = join(this.outer, 'shop');
  readonly cache = join(this.outer, 'cache', 'lightcone', 'releases');
  readonly announced: string[] = [];

  /** `onEnd` is the test runner's hook for the end of the test. */
  constructor(files: Files, onEnd: (cleanUp: () => void) => void) {
    mkdirSync(this.folder);
    const { XDG_CACHE_HOME: usual } = process.env;
    process.env.XDG_CACHE_HOME = join(this.outer, 'cache');
    onEnd(() => {
      if (usual === undefined) delete process.env.XDG_CACHE_HOME;
      else process.env.XDG_CACHE_HOME = usual;
      rmSync(this.outer, { recursive: true, force: true });
    });
    this.write(files);
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  write(files: Files): this {
    for (const [name, content] of Object.entries(files)) {
      mkdirSync(dirname(this.path(name)), { recursive: true });
      writeFileSync(this.path(name), typeof content === 'string' ? content : JSON.stringify(content));
    }
    return this;
  }

  link(name: string, target: string): this {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    symlinkSync(target, this.path(name));
    return this;
  }

  git(...args: readonly string[]): string {
    const options = { cwd: this.folder, env: withoutRepository(process.env), encoding: 'utf8', stdio: 'pipe' } as const;
    return execFileSync('git', [...SETTINGS.flatMap((setting) => ['-c', setting]), ...args], options).trim();
  }

  /** Commits all files on `main`. */
  commit(): this {
    this.git('init', '--quiet', '--initial-branch=main', '--template=');
    this.git('add', '--all');
    this.git('commit', '--quiet', '--allow-empty', '--message=release');
    return this;
  }

  /** The default is the entry `server.js` on `main`. */
  previous(fields: object = {}, options: ReleaseOptions = {}): PreviousRelease {
    const given = { ...(!('services' in fields) && { entry: 'server.js' }), upgradeFrom: 'main', operations: { ping() {} }, ...fields };
    const base = pathToFileURL(`${this.folder}/`);
    const announce = (line: string): void => void this.announced.push(line);
    return previousReleaseOf(given, checkedOperations(given, 'program.mjs', base), 'program.mjs', base, {
      announce,
      ...options,
    }) as PreviousRelease;
  }

  /** The code and the message of the error. */
  refusal(fields: object = {}, options: ReleaseOptions = {}): string {
    try {
      return `no error: ${this.previous(fields, options).label}`;
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      return `${code} ${message.replaceAll(this.outer, '')}`;
    }
  }
}

export const readIn = ({ folders }: PreviousRelease, name: string): string => readFileSync(join(folders.previous, name), 'utf8');

/** What the previous release prints when Node.js runs its entry. */
export const outputOf = ({ program }: PreviousRelease): string =>
  execFileSync(process.execPath, [realpathSync(program.entry)], { encoding: 'utf8' }).trim();
