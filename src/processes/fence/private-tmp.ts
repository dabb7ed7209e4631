/** Temporary folders for one session, so that a lock or a cache with a fixed name does not couple it with other sessions. */
import { chmodSync, existsSync, mkdirSync, realpathSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import type { RealProgram } from '../program.ts';
import type { PrivateFolder } from './orders.ts';

const realPathsOf = (paths: readonly string[]): readonly string[] =>
  paths.filter((path) => isAbsolute(path) && existsSync(path)).map((path) => realpathSync(path));

/** Creates the replacements in `parent`, which is the session's own folder. That folder, the project and its tools stay visible. */
export function createPrivateTmp({ services, setup }: RealProgram, parent: string): readonly PrivateFolder[] {
  const commands = [...services, ...setup].flatMap((step) => ('command' in step ? step.command : []));
  const tools = (process.env.PATH ?? '').split(':');
  const needed = realPathsOf([parent, tmpdir(), ...tools, ...commands.flatMap(({ file, args, cwd }) => [file, ...args, cwd])]);
  return [...new Set(realPathsOf(['/tmp', '/var/tmp', '/dev/shm', tmpdir()]))].map((path, index) => {
    const source = join(parent, `tmp-${index}`);
    const names = needed.flatMap((each) => (each.startsWith(`${path}/`) ? each.slice(path.length + 1).split('/', 1) : []));
    const kept = [...new Set(names)].filter((name) => statSync(join(path, name)).isDirectory());
    mkdirSync(source);
    chmodSync(source, 0o1777);
    for (const name of kept) mkdirSync(join(source, name));
    return { path, source, kept };
  });
}
