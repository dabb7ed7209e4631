/** The conformance suite of hosts on the driver for real time: three nodes with journal files, keys and timers of the system. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { NodeHost, type NodeId } from '../../base/core/index.ts';
import { type DutyMessage, type DutyNode, HostWitness } from '../../base/core/testing.ts';
import { generateNodeKey, Keyring, NodeEngine } from '../crypto/index.ts';
import { engineKeys, JournalFile, SystemClock } from './index.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-host-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const peers = [1, 2, 3];

/** A process with one node. */
class Process {
  readonly host: NodeHost<DutyMessage, number, never, DutyNode>;
  readonly #journal: JournalFile;
  /** How far the clock is set ahead. */
  aheadMs = 0;

  constructor(id: NodeId, witness: HostWitness, send: (to: NodeId, message: DutyMessage) => void) {
    const key = generateNodeKey();
    const keyring = new Keyring({ id, key, domain: { protocol: 'duties', cluster: 'test' }, others: new Map([[id, key.publicKey]]) });
    this.#journal = new JournalFile(join(folder, `${id}`), (error) => {
      throw error;
    });
    this.host = new NodeHost(id, {
      create: () => witness.create(id),
      clock: new SystemClock(() => Date.now() + this.aheadMs),
      journal: this.#journal.journal('duties', HostWitness.record),
      keys: engineKeys(new NodeEngine(keyring)),
      load: (_query, done) => void setImmediate(done, null),
      send,
    });
    this.host.start();
  }

  kill(): void {
    this.host.crash();
    this.#journal.close();
  }
}

test('nodes find every duty kept, whenever a process is killed, a message is lost or doubled, or a clock is set', async () => {
  const witness = new HostWitness(1, peers);
  const { random } = witness;
  const processes = new Map<NodeId, Process>();
  const start = (id: NodeId): void => {
    const send = (to: NodeId, message: DutyMessage): void => {
      for (let copies = random.below(3); copies > 0; copies--) setImmediate(() => processes.get(to)?.host.message(id, message));
    };
    processes.set(id, new Process(id, witness, send));
  };
  peers.forEach(start);
  const steps = async (count: number): Promise<void> => {
    for (const until = witness.steps + count; witness.steps < until; ) await new Promise((done) => setImmediate(done));
  };
  for (let point = 0; point < 150; point++) {
    await steps(1 + (point % 10));
    const id = random.pick(peers);
    const running = processes.get(id) as Process;
    if (random.below(3) === 0) {
      // Always in the same direction: two changes must not undo each other before the node runs again.
      running.aheadMs += id === 1 ? 3_600_000 : -3_600_000;
      witness.clockSet(id);
    } else if (random.below(4) === 0) running.host.start();
    else {
      running.kill();
      start(id);
    }
  }
  for (const each of processes.values()) each.kill();
  for (const kind of ['start', 'message', 'timer', 'persisted', 'loaded', 'signed', 'verified', 'clock'])
    expect(witness.inputs.get(kind) ?? 0, kind).toBeGreaterThan(10);
});
