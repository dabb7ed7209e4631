/** What the real servers do to the machine: the cache, their user, their sandbox, and what is left of them afterwards. */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { family, isStillThere } from '../../../../clusters/nemesis/index.ts';
import { diagnoseEngine } from '../databases.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-lockstep-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const NATIVE = fileURLToPath(new URL('../../../../../native/', import.meta.url));
const WAIT = { timeout: 120_000, interval: 50 };
const address = (file: string): string => JSON.stringify(new URL(file, import.meta.url).href);

/** A process that starts a server, prints `started`, and then does `rest`. */
function start(kind: 'postgresServer' | 'redisServer', rest: string, env: NodeJS.ProcessEnv = {}): ChildProcess {
  const code = `import { RealServer } from ${address('real-server.ts')}; import { ${kind} } from ${address(kind === 'postgresServer' ? '../postgres/server.ts' : '../redis/server.ts')};
    const server = new RealServer(${kind}); server.prepare(); server.reset();
    if (server.start(1, 0).failure !== null) throw new Error(server.lastLogLine());
    console.log('started'); ${rest}`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', code], {
    stdio: ['pipe', 'pipe', 'inherit'],
    env: { ...process.env, ...env },
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

async function running(child: ChildProcess): Promise<{ left(): unknown[]; conductor: number; server: number }> {
  await once(child.stdout as NodeJS.ReadableStream, 'data');
  const processes = family([child.pid as number]).filter(({ pid }) => pid !== child.pid);
  const conductor = processes.find(({ pid }) => readFileSync(`/proc/${pid}/comm`, 'utf8') === 'conductor\n')?.pid as number;
  const server = processes.find(({ parent }) => parent === conductor)?.pid as number;
  const files = dirname(readlinkSync(`/proc/${conductor}/cwd`));
  return { conductor, server, left: () => [...processes.filter(isStillThere), ...[files].filter(existsSync)] };
}

const IDLE = 'process.stdin.resume();';
const ENDLESS = `server.carryOut({ kind: 'open', id: 1 }, 0);
  server.carryOut({ kind: 'send', id: 1, data: Buffer.from('EVAL "while true do end" 0\\r\\n') }, 0);`;

describe('a real server', () => {
  it('is not root, and is gone with its folder when the process exits', async () => {
    const child = start('postgresServer', IDLE);
    const { left, server } = await running(child);
    expect(readFileSync(`/proc/${server}/status`, 'utf8')).toMatch(/^Uid:\t[1-9].*^Seccomp:\t2$/ms);
    expect(left().length).toBeGreaterThan(5);
    child.stdin?.end();
    await once(child, 'exit');
    expect(left().filter((what) => typeof what === 'string')).toEqual([]);
    await vi.waitFor(() => expect(left()).toEqual([]), WAIT);
  });

  it('is gone after kill -9 of the simulator, even in an endless script', async () => {
    const child = start('redisServer', ENDLESS, { LIGHTCONE_STUCK_SECONDS: '1000' });
    const { left, server } = await running(child);
    await vi.waitFor(() => expect(readFileSync(`/proc/${server}/stat`, 'utf8')).toMatch(/\) R /), WAIT);
    child.kill('SIGKILL');
    await vi.waitFor(() => expect(left()).toEqual([]), WAIT);
  });

  it('is gone after kill -9 of its conductor', async () => {
    const { left, conductor } = await running(start('postgresServer', IDLE));
    process.kill(conductor, 'SIGKILL');
    await vi.waitFor(() => expect(left()).toEqual([]), WAIT);
  });

  it('starts in two processes that both find the cache empty', async () => {
    const env = { XDG_CACHE_HOME: join(folder, 'cache') };
    const codes = await Promise.all([1, 2].map(async () => (await once(start('redisServer', '', env), 'exit'))[0]));
    expect(codes).toEqual([0, 0]);
    expect(readdirSync(join(folder, 'cache', 'lightcone', 'lockstep'))).toEqual([expect.stringMatching(/^native-\w{16}$/)]);
  });

  it('runs nothing from a cache that is a link, which its owner could turn elsewhere', async () => {
    const [parent, target, own] = [join(folder, 'linked', 'lightcone'), join(folder, 'target'), join(folder, 'fallback')];
    for (const path of [parent, target, own]) mkdirSync(path, { recursive: true, mode: 0o755 });
    symlinkSync(target, join(parent, 'lockstep'));
    const [code] = await once(start('redisServer', '', { XDG_CACHE_HOME: dirname(parent), TMPDIR: own }), 'exit');
    expect([code, readdirSync(target)]).toEqual([0, []]);
  });

  it('runs nothing from a cache that others can write to', async () => {
    const [shared, own] = [join(folder, 'shared', 'lightcone', 'lockstep'), join(folder, 'own')];
    for (const path of [shared, own]) mkdirSync(path, { recursive: true });
    chmodSync(shared, 0o777);
    const [code] = await once(start('redisServer', '', { XDG_CACHE_HOME: join(folder, 'shared'), TMPDIR: own }), 'exit');
    expect([code, readdirSync(shared), readdirSync(own)]).toEqual([0, [], [`lightcone-cache-${process.getuid?.()}`]]);
  });
});

describe('a build of the server', () => {
  /** Starts as Valkey 9 does: it sleeps, and chooses its clock by /proc/cpuinfo. */
  const SERVER = `#include "world.h"
    #include <sys/un.h>
    int main(int count, char **arguments) {
      if (count == 2) return puts("Valkey server v=9.1.0") < 0;
      usleep(10000);
      dprintf(1, "monotonic clock: %s\\n", fopen("/proc/cpuinfo", "r") || FLAW == 1 ? "X86 TSC" : "POSIX clock_gettime");
      int fd = socket(AF_UNIX, SOCK_STREAM, 0);
      bind(fd, (struct sockaddr *)&(struct sockaddr_un){AF_UNIX, "redis.sock"}, sizeof(struct sockaddr_un));
      if (FLAW != 2) listen(fd, 1);
      poll(NULL, 0, -1);
    }`;

  it.each([
    ['runs under its own name if it measures the clock of the processor first', 0, { engine: 'Valkey 9.1.0', lacks: null }],
    ['is refused if it insists on that clock', 1, { lacks: expect.stringContaining("the processor's clock") }],
    ['is refused if it takes no connection', 2, { lacks: 'its conductor has ended: connect: Connection refused' }],
  ])('%s', (_, flaw, diagnosis) => {
    const binary = join(folder, `server-${flaw}`);
    execFileSync('cc', ['-I', NATIVE, `-DFLAW=${flaw}`, '-x', 'c', '-', '-o', binary], { input: SERVER });
    for (const path of [folder, binary]) chmodSync(path, 0o755);
    vi.stubEnv('LIGHTCONE_REDIS', binary);
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(diagnoseEngine('redis')).toMatchObject(diagnosis);
  });
});

it('the sandbox denies system calls that do not go through the preloaded functions', () => {
  cpSync(NATIVE, folder, { recursive: true });
  const program = `#include "world.h"
    #include "sandbox.h"
    #define SHOW(call) puts((call) >= 0 ? "allowed" : errno == EPERM ? "denied" : "failed")
    int main(void) {
      SHOW(enter_sandbox());
      SHOW(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
      SHOW(socket(AF_INET, SOCK_STREAM, 0));
      SHOW(socket(AF_UNIX, SOCK_DGRAM, 0));
      SHOW(connect(-1, NULL, 0));
      SHOW(execl("absent", "absent", NULL));
    }`;
  writeFileSync(join(folder, 'calls.c'), program);
  execFileSync('cc', ['calls.c', '-o', 'calls'], { cwd: folder });
  const results = execFileSync('./calls', { cwd: folder, encoding: 'utf8' }).trim().split('\n');
  expect(results).toEqual(['allowed', 'allowed', 'denied', 'denied', 'denied', 'denied']);
});

it('a full disk of the real machine is named, and is no failure of the program', async ({ skip }) => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-full-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const script = `import { simulateProgram } from ${JSON.stringify(new URL('../../index.ts', import.meta.url).href)};
    await simulateProgram({ entry: '${folder}/idle.mjs', nodes: 1, seeds: 1, databases: ['postgres'] }, (sim, { sql }) =>
      sql('CREATE UNLOGGED TABLE t AS SELECT repeat(md5(n::text), 50) FROM generate_series(1, 100000) AS n'));`;
  writeFileSync(join(folder, 'idle.mjs'), '');
  writeFileSync(join(folder, 'run.mjs'), script);
  const mounted = 'mount -t tmpfs -o size=70m,mode=1777 tmpfs /dev/shm || exit 77; TMPDIR=/dev/shm exec "$@"';
  const { status, stderr } = spawnSync('unshare', ['-m', 'sh', '-c', mounted, 'sh', process.execPath, join(folder, 'run.mjs')], {
    encoding: 'utf8',
  });
  if (status === 77 || status === null || stderr.startsWith('unshare:')) skip('a small disk of its own needs root');
  expect(stderr).toContain('cannot run in the simulator: the disk of /dev/shm is full');
});
