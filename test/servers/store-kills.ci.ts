/** `kill -9` of the leader, a follower or all members, under load. `npm run test:all` makes 1,000 kills. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { Random } from '../../src/base/core/index.ts';
import { CompareTarget, ErrorStatus, etcdErrors, methods } from '../../src/libraries/store/messages/index.ts';
import type { RawClient } from '../../src/libraries/store/server/testing.ts';
import { checkOperations, type RecordedOperation } from '../../src/verdicts/checkers/index.ts';
import { ownFolder } from '../support/command-line.ts';
import { byLevel } from '../support/level.ts';
import { OwnStore } from '../support/own-store.ts';

const KILLS = byLevel({ test: 5, all: 1000 });
const CLIENTS = 6;
/** Large enough that members write snapshots, and send them to those that were down. */
const FILLER = 'x'.repeat(20_000);
const folder = ownFolder('store-kills');
const definite: readonly string[] = [etcdErrors.noLeader.message, etcdErrors.stopped.message, etcdErrors.tooManyRequests.message];

class Load {
  readonly history: RecordedOperation[] = [];
  /** Each acknowledged write of a register also creates a key of its own. */
  readonly acknowledged: string[] = [];
  readonly refused: string[] = [];
  round = 0;
  isOver = false;
  #values = 0;

  async run(client: number, connections: readonly RawClient[]): Promise<void> {
    const random = new Random(client);
    for (let seen = ''; !this.isOver; await sleep(random.below(30))) {
      const connection = random.pick(connections);
      // Registers overlap from one round to the next, and are few enough to be contended.
      const key = `register/${this.round + random.below(2)}`;
      const [f, value, from] = [random.pick(['read', 'write', 'cas']), `${++this.#values}`, performance.now()];
      const puts = [{ key, value }, { key: `receipt/${value}` }, { key: 'filler', value: FILLER }].map((put) => ({ request_put: put }));
      const compare = f === 'cas' ? [{ key, target: CompareTarget.VALUE, value: seen }] : [];
      const answer = await connection.try(methods.txn, { compare, success: f === 'read' ? [{ request_range: { key } }] : puts });
      const operation = { client, f, key, from, value: f === 'cas' ? [seen, value] : f === 'write' ? value : undefined };
      if (answer instanceof ErrorStatus) {
        if (definite.includes(answer.message)) this.refused.push(`receipt/${value}`);
        else if (f !== 'read') this.history.push(operation);
        await sleep(100);
      } else if (f === 'read') {
        const read = answer.responses?.[0]?.response_range?.kvs?.[0]?.value;
        this.history.push({ ...operation, value: read ?? null, to: performance.now() });
        seen = read ?? seen;
      } else {
        this.history.push({ ...operation, to: performance.now(), ...(f === 'cas' ? { answer: answer.succeeded === true } : {}) });
        (answer.succeeded ? this.acknowledged : this.refused).push(`receipt/${value}`);
      }
    }
  }
}

it(`${KILLS} kills lose no acknowledged write, apply no refused one, and leave a linearizable history`, { timeout: 9_000_000 }, async ({
  onTestFinished,
}) => {
  const store = await OwnStore.start(folder, { electionTimeoutMs: byLevel({ test: 500, all: 300 }), keepRevisions: 200 });
  onTestFinished(() => store.end());
  const load = new Load();
  const clients = Array.from({ length: CLIENTS }, (_, client) => load.run(client + 1, store.clients));
  const random = new Random(1);
  for (let kills = 0; kills < KILLS; load.round++) {
    const leader = await store.leader();
    const target = load.acknowledged.length + 5 + random.below(20);
    await expect.poll(() => load.acknowledged.length, { timeout: 60_000, interval: 5 }).toBeGreaterThan(target);
    const victims = [[leader], [(leader + 1 + random.below(2)) % 3], [0, 1, 2]][load.round % 3] as number[];
    await Promise.all(victims.map((at) => store.kill(at)));
    kills += victims.length;
    for (const at of victims) store.startMember(at);
  }
  await store.leader();
  load.isOver = true;
  await Promise.all(clients);
  for (const client of store.clients) {
    const { kvs = [] } = await client.call(methods.range, { key: 'receipt/', range_end: 'receipt0' });
    const stored = new Map(kvs.map(({ key, version }) => [key, version]));
    expect(load.acknowledged.filter((key) => stored.get(key) !== 1)).toEqual([]);
    expect(load.refused.filter((key) => stored.has(key))).toEqual([]);
  }
  expect(checkOperations(load.history, { model: 'cas-register' })).toMatchObject({ verdict: 'pass' });
});
