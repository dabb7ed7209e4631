/**
 * Makes sure that a Node.js runs us that can: plain old JavaScript, because it is what an old Node.js has to read.
 * Where Node is too old, the Node that the package `node-<platform>` put into a node_modules above us takes over.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { dirname, join } from 'node:path';

/** `version` like v20.20.2. `sources`: TypeScript, whose types Node.js itself must strip; the published package is plain JavaScript. */
export function isNewEnough(version, sources) {
  const [major, minor] = version.replace('v', '').split('.').map(Number);
  if (!sources) return major > 20 || (major === 20 && minor >= 12);
  return major > 23 || (major === 23 && minor >= 6) || (major === 22 && minor >= 18);
}

/** The Node.js that came along with an installed package, or null. */
export function bundledNode(from) {
  const platform = process.platform === 'win32' ? 'win' : process.platform;
  const file = join('node_modules', `node-${platform}-${process.arch}`, 'bin', process.platform === 'win32' ? 'node.exe' : 'node');
  for (let folder = from; ; folder = dirname(folder)) {
    if (existsSync(join(folder, file))) return join(folder, file);
    if (dirname(folder) === folder) return null;
  }
}

/** The parent and, on Linux, the parent of a parent that is a shell. They change when one of them ends. */
function launchers() {
  try {
    const [, name, grandparent] = /\((.*)\) \S (\d+)/.exec(readFileSync(`/proc/${process.ppid}/stat`, 'utf8'));
    return [process.ppid, /sh$/.test(name) ? Number(grandparent) : 0];
  } catch {
    return [process.ppid, 0];
  }
}

/**
 * `npx` and `npm run` start a shell, and send signals only to it. Debian's does not pass them on, so their end counts as SIGTERM for
 * a command that handles it. A script that puts the command into the background is left alone. Returns a function that stops watching.
 */
function endWithNpm() {
  const script = process.env.npm_lifecycle_script ?? '';
  if (process.env.LIGHTCONE_RUNTIME || !/(^|[\s"'/])lightcone(\.js)?([\s"']|$)/.test(script) || /(?<![&>])&(?![&>])/.test(script))
    return () => {};
  const [parent, grandparent] = launchers();
  const timer = setInterval(() => {
    if (process.listenerCount('SIGTERM') === 0) return;
    const now = launchers();
    if (now[0] === parent && (now[1] === grandparent || now[1] === 0 || grandparent === 0)) return;
    clearInterval(timer);
    process.kill(process.pid, 'SIGTERM');
  }, 200).unref();
  return () => clearInterval(timer);
}

/** Prints why Lightcone cannot run (with `--json`, also as JSON on stdout), and sets exit code 5. */
export function refuseRuntime(message, args) {
  process.stderr.write(`LC_RUNTIME: ${message}\n`);
  if (args.includes('--json')) process.stdout.write(`${JSON.stringify({ error: { code: 'LC_RUNTIME', message } }, null, 2)}\n`);
  process.exitCode = 5;
}

function runInstead(node, script, args, onSignal) {
  const child = spawn(node, [script, ...args], {
    stdio: 'inherit',
    env: { ...process.env, LIGHTCONE_RUNTIME: '1', LIGHTCONE_PARENT: String(process.pid) },
  });
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'];
  const forward = (signal) => {
    onSignal();
    child.kill(signal);
  };
  for (const signal of signals) process.on(signal, forward);
  child.on('error', (error) => refuseRuntime(`Node.js at ${node} cannot be started (${error.message}).`, args));
  child.on('exit', (code, signal) => {
    for (const name of signals) process.removeListener(name, forward);
    if (code !== null) process.exitCode = code;
    else process.exitCode = 128 + (constants.signals[signal] || 0);
  });
}

/** When the older Node.js before us is killed (137, as it), nobody is left to hear an answer. Children of ours are not meant. */
function endWithParent() {
  const parent = Number(process.env.LIGHTCONE_PARENT);
  delete process.env.LIGHTCONE_PARENT;
  if (!(parent > 0)) return;
  setInterval(() => {
    if (process.ppid !== parent) process.exit(137);
  }, 1000).unref();
}

/**
 * Calls `main` when this Node.js will do; else runs `script` again under a newer one, with signals and exit code
 * passed on; else says in one sentence what is missing, and exits with 5.
 */
export function withRuntime(root, script, args, main) {
  endWithParent();
  const stopWatching = endWithNpm();
  const sources = existsSync(join(root, 'src'));
  if (isNewEnough(process.version, sources)) return main();
  const node = process.env.LIGHTCONE_RUNTIME ? null : bundledNode(root);
  if (node) return runInstead(node, script, args, stopWatching);
  const needed = sources ? '22.18 or newer (`npm ci` brings one along for Linux and Windows)' : '20.12 or newer';
  return refuseRuntime(`Node.js ${process.version} is too old: use Node.js ${needed}.`, args);
}
