/** Finds a PostgreSQL server of a given major version on this machine, and the user who runs it. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';

/** Debian, the packages of postgresql.org for Red Hat, Alpine, and Homebrew keep each version out of `PATH`. */
const foldersOf = (version: number): readonly string[] => [
  `/usr/lib/postgresql/${version}/bin`,
  `/usr/pgsql-${version}/bin`,
  `/usr/libexec/postgresql${version}`,
  `/opt/homebrew/opt/postgresql@${version}/bin`,
  `/usr/local/opt/postgresql@${version}/bin`,
];

/** Null: it does not run. */
function versionOf(program: string): number | null {
  try {
    return Number(/\) (\d+)/.exec(execFileSync(program, ['--version'], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }))?.[1]);
  } catch {
    return null;
  }
}

/** The path of the program `postgres`. Throws LC_ENVIRONMENT. */
export function findServer(version: number, path: string): string {
  const program = [...path.split(delimiter).filter((folder) => folder !== ''), ...foldersOf(version)]
    .map((folder) => join(folder, process.platform === 'win32' ? 'postgres.exe' : 'postgres'))
    .find((one) => existsSync(one) && versionOf(one) === version);
  if (program !== undefined) return program;
  throw new LightconeError(
    'LC_ENVIRONMENT',
    `this copy needs the server of PostgreSQL ${version}, which is not here: install it (Debian: postgresql-${version}), or add its folder to PATH`,
  );
}

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

/** PostgreSQL refuses to run as root. Null: this process is not root. Throws LC_ENVIRONMENT. */
export function serverOwner(): Owner | null {
  if (process.getuid?.() !== 0) return null;
  const users = readFileSync('/etc/passwd', 'utf8')
    .split('\n')
    .map((line) => line.split(':'));
  const [, , uid, gid] = users.find(([name]) => name === 'postgres') ?? users.find(([name]) => name === 'nobody') ?? [];
  if (uid !== undefined) return { uid: Number(uid), gid: Number(gid) };
  throw new LightconeError(
    'LC_ENVIRONMENT',
    'PostgreSQL does not run as root, and there is no user postgres or nobody: run this as another user',
  );
}
