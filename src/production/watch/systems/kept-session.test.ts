import { expect, it } from 'vitest';
import { Broken, Refused } from '../../../clusters/adapters/index.ts';
import { KeptSession } from './kept-session.ts';

/** A server whose sessions answer with the name that it had at their login. */
function setUp() {
  const server = { name: 'a', slots: 10, userSlots: 10, refusal: '', logins: 0, open: new Set<{ error?: Error }>() };
  let nowMs = 0;
  const kept = new KeptSession(
    {
      async open() {
        server.logins++;
        const refusal = server.open.size >= server.slots ? 'server' : server.open.size >= server.userSlots ? 'user' : server.refusal;
        if (refusal !== '') throw new Refused(refusal, true);
        const session: { name: string; error?: Error; isOpen: boolean; close(): void } = {
          name: server.name,
          isOpen: true,
          close: () => void server.open.delete(session),
        };
        server.open.add(session);
        return session;
      },
      limitIn: ({ code }) => (code === 'server' || code === 'user' ? code : null),
    },
    () => nowMs,
  );
  async function polls(count: number, everyMs = 1000): Promise<readonly string[]> {
    const answers: string[] = [];
    for (let i = 0; i < count; i++) {
      nowMs += everyMs;
      answers.push(
        await kept.poll(800, async ({ name, error }) => (error === undefined ? name : Promise.reject(error))).catch(({ code }) => code),
      );
    }
    return answers;
  }
  return { server, kept, polls };
}

it('a minute of polls needs at most 16 logins, and closing ends the last', async () => {
  const { server, kept, polls } = setUp();
  await polls(60);
  expect(server.logins).toBeLessThanOrEqual(16);
  expect(server.open.size).toBe(1);
  await kept.close();
  expect(server.open.size).toBe(0);
});

it('a single poll and rare polls keep no session', async () => {
  const { server, polls } = setUp();
  await polls(1);
  expect(server.open.size).toBe(0);
  await polls(3, 10_000);
  expect(server.open.size).toBe(0);
});

it.each([
  ['an address that leads to another server', { name: 'b' }, 'b', 1],
  ['a server that refuses new logins, and waits for the old ones to end,', { refusal: 'shutting-down' }, 'shutting-down', 0],
  ["a server whose last slot is the watcher's", { slots: 1 }, 'server', 1],
])('%s shows within 6 s, and from then on', async (_title, change, answer, sessions) => {
  const { server, polls } = setUp();
  await polls(2);
  Object.assign(server, change);
  expect(new Set((await polls(20)).slice(5))).toEqual(new Set([answer]));
  expect(server.open.size).toBe(sessions);
});

it('a user with one connection gets every answer, and still sees another server', async () => {
  const { server, polls } = setUp();
  server.userSlots = 1;
  expect(new Set(await polls(20))).toEqual(new Set(['a']));
  server.name = 'b';
  expect((await polls(8)).at(-1)).toBe('b');
});

it.each([
  ['a session that the server has ended is replaced within the poll', new Refused('SQL_57P05', false), ['a', 'a']],
  ['a time-out counts, and the next poll logs in', new Broken('LC_TIMEOUT', true), ['LC_TIMEOUT', 'a']],
])('%s', async (_title, error, answers) => {
  const { server, polls } = setUp();
  await polls(2);
  for (const session of server.open) session.error = error;
  expect(await polls(2)).toEqual(answers);
  expect(server.open.size).toBe(1);
});
