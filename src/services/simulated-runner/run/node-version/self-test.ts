/** Runs the self-test of an untried Node.js in a child process, because a failure may leave a process unusable. A pass is cached. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cached } from '../../databases/lockstep/cache.ts';

/** Names a version that is being tried, by the self-test or by `npm run conformance`. It is neither refused nor tested. */
export const TRIED = 'LIGHTCONE_TRIED_NODE';

const SCRIPT = `../../search/self-test/main${import.meta.url?.endsWith('.ts') ? '.ts' : '.js'}`;
const TIMEOUT_MS = 120_000;

/** The script prints the name of each item as it begins, and the reason for a failure to stderr. Returns null for a pass. */
function runScript(script: string): string | null {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-self-test-'));
  // The user's seed, shard and preloaded modules are not meant for it.
  const inherited = Object.entries(process.env).filter(([name]) => !/^(LIGHTCONE_|NODE_OPTIONS$)/.test(name));
  const { status, signal, error, stdout, stderr } = spawnSync(process.execPath, ['--no-warnings', script], {
    cwd: folder,
    env: { ...Object.fromEntries(inherited), [TRIED]: process.version },
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  });
  rmSync(folder, { recursive: true, force: true });
  if (status === 0) return null;
  const item = stdout?.trim().split('\n').at(-1) || 'loading Lightcone';
  const lines = (stderr ?? '').split('\n').filter((line) => line.trim() !== '');
  const reason = error?.message ?? lines.find((line) => /^\w*Error\b/.test(line)) ?? lines[0] ?? `ended with ${signal ?? status}`;
  return `${item}: ${reason}`;
}

/** Returns the item that failed with its reason, or null. */
export function runSelfTest(script: string = fileURLToPath(new URL(SCRIPT, import.meta.url))): string | null {
  const manifest = readFileSync(new URL('../../../../../package.json', import.meta.url));
  let result: { readonly failure: string | null } | undefined;
  try {
    cached('self-test', [process.version, process.arch, manifest, readFileSync(script)], () => {
      result = { failure: runScript(script) };
      if (result.failure !== null) throw new Error('a failure is not cached');
    });
    return null;
  } catch {
    // Without a usable cache folder, the test runs at every start.
    return result === undefined ? runScript(script) : result.failure;
  }
}
