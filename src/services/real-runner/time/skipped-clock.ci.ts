/** Real processes on the skipped clock. Each wait is longer than the timeout of its test. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { SkippedClock, whyNoSkipping } from './skipped-clock.ts';

const WAIT_S = 1000;
const WAITS = {
  nanosleep: 'nanosleep(&span, 0)',
  'an absolute clock_nanosleep': 'clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, &date, 0)',
  poll: 'poll(&(struct pollfd){pair[0], POLLIN}, 1, S * 1000)',
  select:
    'fd_set set = {0}; FD_SET(pair[0], &set); select(pair[0] + 1, &set, 0, 0, &limit); if (FD_ISSET(pair[0], &set) || limit.tv_sec) return 1',
  epoll_wait: 'if (epoll_wait(epoll_create1(0), &(struct epoll_event){0}, 1, S * 1000) != 0) return 1',
  sem_timedwait: 'sem_t sem; sem_init(&sem, 0, 0); if (sem_timedwait(&sem, &date) == 0 || errno != ETIMEDOUT) return 1',
  alarm: 'alarm(5); if (alarm(S) != 5) return 1; pause()',
  'a periodic setitimer': 'setitimer(ITIMER_REAL, &(struct itimerval){{S / 2}, {S / 2}}, 0); pause(); pause()',
  'an absolute timerfd': 'timerfd_settime(timer, TFD_TIMER_ABSTIME, &(struct itimerspec){{0}, date}, 0); read(timer, &count, 8)',
  'a periodic timerfd':
    'timerfd_settime(timer, 0, &(struct itimerspec){{S / 2}, {S / 2}}, 0); read(timer, &count, 8); read(timer, &count, 8)',
  SO_RCVTIMEO:
    'setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit); if (read(pair[0], &count, 1) >= 0 || errno != EAGAIN) return 1',
  'readv with SO_RCVTIMEO':
    'setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit); if (readv(pair[0], &(struct iovec){&count, 1}, 1) >= 0) return 1',
  'a thread that was parked before SO_RCVTIMEO was set':
    'pthread_t id; sem_init(&work, 0, 0); pthread_create(&id, 0, read_later, pair); usleep(50000); setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit); sem_post(&work); pthread_join(id, 0)',
  'a select that an ignored signal interrupts': 'if (fork() == 0) _exit(sleep(S / 2)); select(0, 0, 0, 0, &limit)',
  'a sleep that resumes after a signal handler': 'alarm(S / 2); while (nanosleep(&span, &span) != 0);',
  'a child process': 'if (fork() == 0) _exit(sleep(S)); wait(0)',
  'a master that reads a file time':
    'int file = fileno(tmpfile()); if (fork() == 0) _exit(sleep(S) + fchmod(file, 1)); sleep(S / 2); wait(0); struct stat info; fstat(file, &info); if (time(0) - info.st_ctime > 60) return 1',
  'a POSIX timer': 'timer_t id; timer_create(CLOCK_MONOTONIC, 0, &id); timer_settime(id, 0, &(struct itimerspec){{0}, span}, 0); pause()',
};
const HEADERS =
  'errno poll pthread semaphore signal stdio stdlib time unistd sys/epoll sys/select sys/socket sys/stat sys/syscall sys/time sys/timerfd sys/uio sys/wait';
const SOURCE = `${HEADERS.replace(/(\S+) ?/g, '#include <$1.h>\n')}
#define S ${WAIT_S}
static void ignore(int signal) {}
static sem_t work;
static void *read_later(void *pair) { char byte; sem_wait(&work); read(*(int *)pair, &byte, 1); return 0; }
int main(int argc, char **argv) {
  struct timespec span = {S}, date, end; struct timeval limit = {S}; long count;
  int pair[2], timer = timerfd_create(CLOCK_REALTIME, 0);
  socketpair(AF_UNIX, SOCK_STREAM, 0, pair); signal(SIGALRM, ignore); clock_gettime(CLOCK_REALTIME, &date); date.tv_sec += S;
  if (argv[1][0] == 'i') {
    int ring = syscall(SYS_io_uring_setup, 1, (char[256]){0});
    return ring < 0 ? printf("unavailable") : syscall(SYS_io_uring_enter, ring, 0, 1, 1 /* GETEVENTS */, 0, 0);
  }
  switch (atoi(argv[1])) { ${Object.values(WAITS)
    .map((code, i) => `case ${i}: { ${code}; break; }`)
    .join('\n')} }
  clock_gettime(CLOCK_REALTIME, &end);
  printf("%f", S + end.tv_sec - date.tv_sec + (end.tv_nsec - date.tv_nsec) / 1e9);
}`;

async function openClock() {
  const clock = new SkippedClock();
  const errors: Error[] = [];
  await clock.open((error) => errors.push(error));
  onTestFinished(() => clock.close());
  const start = (...command: string[]) => {
    const [file = '', ...args] = [...clock.prefixFor('service'), ...command];
    const child = spawn(file, args);
    onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  };
  /** Skips time until the command has ended, and returns what it has printed. */
  async function runWithGrain(grainMs: number, ...command: string[]) {
    const child = start(...command);
    let [printed, isClosed] = ['', false];
    child.stdout.on('data', (data) => (printed += data));
    child.on('close', () => (isClosed = true));
    while (!isClosed && clock.obstacle === null) await clock.step(Math.max(100_000, grainMs), grainMs);
    return printed;
  }
  return { clock, errors, start, runWithGrain, run: (...command: string[]) => runWithGrain(0, ...command) };
}

describe.skipIf((await whyNoSkipping()) !== null)('the skipped clock (needs Linux on x86-64, and ptrace)', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lc-waits-'));
  const program = join(folder, 'waits');
  beforeAll(() => {
    writeFileSync(`${program}.c`, SOURCE);
    execFileSync('cc', ['-w', `${program}.c`, '-o', program, '-pthread', '-lrt']);
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it.each(Object.keys(WAITS).slice(0, -1))('ends the wait of %s at its deadline, and not at the end of a step', async (name) => {
    const { run, clock } = await openClock();
    const seconds = Number(await run(program, String(Object.keys(WAITS).indexOf(name))));
    expect([seconds >= WAIT_S - 0.001, seconds < WAIT_S + 60, clock.obstacle], `${seconds} s`).toEqual([true, true, null]);
  });

  it('reports a process with an unsupported wait, and then stops skipping', async () => {
    const { run, clock } = await openClock();
    await run(program, String(Object.keys(WAITS).length - 1));
    const { leadMs } = clock;
    for (let steps = 0; steps < 5; steps++) await clock.step(1000, 0);
    expect([clock.obstacle, clock.leadMs]).toEqual(['the process waits waits with timer_settime', leadMs]);
  });

  it('fires the timers of different processes in their order', async () => {
    const { run } = await openClock();
    const script = '(sleep 3001; echo b) & (for i in 1 2 3; do sleep 1000; done; echo a; sleep 600; echo c) & wait';
    expect(await run('sh', '-c', script)).toBe('a\nb\nc\n');
  });

  it('wakes children before their parents if one step passes all their deadlines', async () => {
    const { runWithGrain } = await openClock();
    // `read` is a shell builtin, so it starts no child process. It blocks on a pipe that stays open.
    const script = 'exec 3<&0; ( (read -t 300 <&3; echo a) & read -t 200 <&3; echo b; wait) & read -t 100; echo c; wait';
    expect(await runWithGrain(400_000, 'bash', '-c', script)).toBe('a\nb\nc\n');
  });

  it('reports a thread that sleeps in io_uring', async ({ skip }) => {
    const { run, clock } = await openClock();
    const printed = await run(program, 'io_uring');
    if (printed === 'unavailable') skip('this system forbids io_uring');
    expect(clock.obstacle).toBe('the process waits waits with io_uring');
  });

  it('still advances if a wait timed out in real time before the first step', async () => {
    const { clock, start } = await openClock();
    const child = start('bash', '-c', 'read -t 0.01 line; echo; read line');
    await once(child.stdout, 'data');
    for (const startMs = clock.leadMs; clock.leadMs - startMs < 1000; ) await clock.step(1000, 0);
    expect(clock.obstacle).toBeNull();
  });

  it('sets the date back, but not the monotonic clock', async () => {
    const { run, clock, start } = await openClock();
    await run('sleep', '86400');
    await clock.setDateBack();
    const [printed] = await once(start(process.execPath, '-p', 'Date.now() + " " + process.hrtime.bigint()').stdout, 'data');
    const [dateMs = 0, monotonicNs = 0] = String(printed).split(' ').map(Number);
    expect(Math.abs(dateMs - Date.now())).toBeLessThan(3_600_000);
    expect(monotonicNs - Number(process.hrtime.bigint())).toBeGreaterThan(86_400e9);
  });

  it('reports an error if the supervisor dies, and the traced processes are killed', async () => {
    const { clock, errors, start } = await openClock();
    const child = start('sh', '-c', 'echo; exec sleep 1000');
    await once(child.stdout, 'data');
    process.kill(Number(clock.prefixFor('service')[1]), 'SIGKILL');
    expect(await once(child, 'exit')).toEqual([null, 'SIGKILL']);
    await expect.poll(() => errors.map(({ message }) => message).join()).toContain('--no-skip-time');
  });

  it('after its input closes, the supervisor keeps running until the traced process exits', async () => {
    const { clock, start } = await openClock();
    const supervisor = clock.prefixFor('service')[1];
    const child = start('sh', '-c', 'echo; read line; sleep 0.01; exit 7');
    await once(child.stdout, 'data');
    const closed = clock.close();
    child.stdin.end();
    expect(await once(child, 'exit')).toEqual([7, null]);
    await closed;
    expect(existsSync(`/proc/${supervisor}`)).toBe(false);
  });
});
