/** A full disk and exhausted memory end a search with exit code 5. The test mounts a small disk and a fake OOM kill counter. */
import { spawn } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { attempt } from '../../src/base/node/attempt.ts';
import { ended } from '../../src/cli/testing.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { root } from '../../tools/modules.ts';
import { requireOf, writeProject } from './projects.ts';

const DISK_MB = 30;
const COUNTER = '/sys/fs/cgroup/memory/memory.oom_control';

/** The service has a lost update, and runs `action` before it. */
function startCheck(action: string, flags: readonly string[], verb = ['check', '--parallel', '1']) {
  const folder = writeProject({
    'server.cjs': `const fs = require('node:fs');
      const redis = new (${requireOf('ioredis')})(process.env.REDIS_URL).on('error', () => {});
      require('node:http').createServer(async (request, response) => {
        if (request.method === 'POST') { ${action}; await redis.set('coins', Number(await redis.get('coins')) + 1); }
        response.end();
      }).listen(process.env.PORT);`,
    'program.mjs': `export default { command: 'node server.cjs', databases: ['redis'],
      operations: { earn: ({ url }) => fetch(url, { method: 'POST' }) } };`,
  });
  const disk = join(folder, 't');
  mkdirSync(disk);
  const script = `mount -t tmpfs -o size=${DISK_MB}m tmpfs t; mount -t tmpfs tmpfs /sys/fs/cgroup; mkdir /sys/fs/cgroup/memory
    echo oom_kill 3 > ${COUNTER}; exec "$@"`;
  const command = [process.execPath, join(root, 'bin/lightcone.js'), ...verb, 'program.mjs', ...flags];
  const env = { ...process.env, TMPDIR: disk, NODE_DISABLE_COMPILE_CACHE: '1' };
  const child = spawn('unshare', ['--mount', 'sh', '-ec', script, 'sh', ...command], { cwd: folder, env });
  onTestFinished(() => void child.kill('SIGKILL'));
  return { child, folder, disk: `/proc/${child.pid}/root${disk}` };
}

const check = async (action: string, flags = ['--quick', '--no-remedies']) => {
  const { code, out, err } = await ended(startCheck(action, flags).child);
  return { code, text: (out + err).replace(/\s+/g, ' ') };
};

describe.skipIf(process.getuid?.() !== 0 || whyNoFence() !== null)('a search (needs root and the fence)', { timeout: 300_000 }, () => {
  const fill = `fs.writeFileSync('large', Buffer.alloc(${DISK_MB} << 20))`;

  it.each([
    ['a full disk', fill, /disk of the temporary folder \S+ is full/],
    ['a disk that was full for a moment', `try { ${fill} } finally { fs.rmSync('large') }`, /disk of the temporary folder \S+ is full/],
    ['a kill for lack of memory', `fs.writeFileSync('${COUNTER}', 'oom_kill 4'); process.kill(process.pid, 9)`, /memory ran out/],
  ])('names %s instead of the crash that follows', async (_, action, cause) => {
    const { code, text } = await check(action);
    expect({ code, text }).toEqual({ code: 5, text: expect.stringMatching(cause) });
    expect(text).not.toContain('FINDING');
  });

  it('names a full disk in `record` too', async () => {
    const { code, err } = await ended(startCheck(fill, ['--run', 'curl -sd n=1 $BASE_URL'], ['record']).child);
    expect({ code, err }).toEqual({ code: 5, err: expect.stringMatching(/is\s+full/) });
  });

  it('reports a crash that has no such cause', async () => {
    expect(await check('process.kill(process.pid, 9)')).toEqual({ code: 1, text: expect.stringMatching(/FINDING 1 crash/) });
  });

  it('does not let a log or the output of a service grow over all experiments', async () => {
    const action = "const line = 'x'.repeat(4e5) + '\\n'; fs.appendFileSync('app.log', line); fs.writeSync(1, line)";
    expect(await check(action, [])).toEqual({ code: 1, text: expect.stringMatching(/FINDING 1 race/) });
  });

  it('keeps the findings from before the disk was full', async () => {
    const { child, folder, disk } = startCheck('', ['--junit', 'junit.xml']);
    child.stdout.on('data', (text) => {
      if (String(text).includes('found race:earn')) attempt(() => writeFileSync(join(disk, 'large'), Buffer.alloc(DISK_MB << 20)));
    });
    const { code, out, err } = await ended(child);
    expect({ code, text: (out + err).replace(/\s+/g, ' ') }).toEqual({ code: 5, text: expect.stringMatching(/race:earn.* is full/) });
    expect(readFileSync(join(folder, 'junit.xml'), 'utf8')).toContain('race:earn');
  });
});
