/** The clients of a simulated store, and what must hold for everything that they are told. */
import { CompareTarget, type Method, methods } from '../../../src/libraries/store/messages/index.ts';
import { call } from './client-port.ts';
import { type SimulatedProcess, Violation, world } from './world.ts';

export const LOCK_SECONDS = 8;
/** As in the real client, a holder gives up a tenth of the time early. */
const TRUSTED_MS = 900 * LOCK_SECONDS;
const WRITES = { key: 'w/', range_end: 'w0', keys_only: true };

export class Clients {
  /** The keys that the store must have, in the order in which they were acknowledged. */
  acknowledged: string[] = [];
  locks = 0;
  writes = 0;
  readonly #processes: () => readonly SimulatedProcess[];
  #clusterId: bigint | null = null;
  #restores = 0;
  #lastToken = 0;
  /** When each client's signal aborts, if it holds the lock. */
  readonly #holdsUntilMs = [0, 0];
  readonly #members = new Map<number, SimulatedProcess>();

  /** `processes` includes those that have lost their address, because connections to them may be open. */
  constructor(processes: () => readonly SimulatedProcess[]) {
    this.#processes = processes;
  }

  start(): void {
    for (const client of [0, 1]) void this.#contend(client);
    for (const client of [2, 3]) void this.#writeAndRead(client);
  }

  /** A restore begins another cluster, with the keys of its backup. */
  restored(keys: readonly string[]): void {
    this.acknowledged = [...keys];
    this.#clusterId = null;
    this.#restores++;
  }

  /** False if the read failed. */
  async checkWrites(client: number, process?: SimulatedProcess): Promise<boolean> {
    const [expected, restores] = [[...this.acknowledged], this.#restores];
    const response = await this.#call(client, methods.range, WRITES, process);
    if (response === null || restores !== this.#restores) return false;
    const found = new Set(response.kvs?.map(({ key }) => key));
    const lost = expected.filter((key) => !found.has(key));
    if (lost.length > 0) throw new Violation('no-lost-write', `a read lacks ${lost.join(', ')}`);
    return true;
  }

  /** A client stays with a member until a call fails. */
  async #call<Request extends object, Response extends object>(
    client: number,
    method: Method<Request, Response>,
    request: Request,
    process = this.#members.get(client) ?? world().random.pick(this.#processes()),
  ): Promise<Response | null> {
    const restores = this.#restores;
    const reply = await call(process ?? null, method, request);
    if (reply === null) this.#members.delete(client);
    else this.#members.set(client, process);
    if (reply === null || restores !== this.#restores) return null;
    this.#clusterId ??= reply.clusterId;
    if (reply.clusterId !== this.#clusterId)
      throw new Violation('one-cluster', `stores ${this.#clusterId.toString(16)} and ${reply.clusterId.toString(16)} have both served`);
    return reply.response;
  }

  async #writeAndRead(client: number): Promise<void> {
    const { random } = world();
    for (let number = 0; ; number++) {
      await world().sleep(random.below(3000));
      const key = `w/${client}.${number}`;
      if (random.below(3) === 0) await this.checkWrites(client);
      else if ((await this.#call(client, methods.put, { key, value: 'x'.repeat(random.below(300)) })) !== null) {
        this.acknowledged.push(key);
        this.writes++;
      }
    }
  }

  /** etcd's recipe, by polling: the key with the lowest creation revision holds the lock. */
  async #contend(client: number): Promise<void> {
    for (;;) {
      await world().sleep(world().random.below(2000));
      let renewedAtMs = world().nowMs;
      const { ID } = (await this.#call(client, methods.leaseGrant, { TTL: LOCK_SECONDS })) ?? {};
      if (ID === undefined) continue;
      const key = `lock/${ID.toString(16)}`;
      const enqueue = { compare: [{ key, target: CompareTarget.CREATE }], success: [{ request_put: { key, lease: ID } }] };
      const token = (await this.#call(client, methods.txn, enqueue))?.header?.revision;
      const isValid = (): boolean => world().nowMs < renewedAtMs + TRUSTED_MS;
      for (let [holds, rounds] = [false, world().random.pick([1, 1, 2, 5])]; token !== undefined && rounds > 0 && isValid(); ) {
        if (!holds) {
          const { kvs = [] } = (await this.#call(client, methods.range, { key: 'lock/', range_end: 'lock0' })) ?? {};
          holds = isValid() && kvs.some((kv) => kv.key === key) && kvs.every(({ create_revision = 0 }) => create_revision >= token);
          if (holds) this.#acquire(client, token);
        }
        if (holds) this.#holdsUntilMs[client] = renewedAtMs + TRUSTED_MS;
        await world().sleep(2000);
        const sentAtMs = world().nowMs;
        const renewal = await this.#call(client, methods.leaseKeepAlive, { ID });
        if (renewal?.TTL && isValid()) [renewedAtMs, rounds] = [sentAtMs, rounds - Number(holds)];
      }
      this.#holdsUntilMs[client] = 0;
      await this.#call(client, methods.leaseRevoke, { ID });
    }
  }

  #acquire(client: number, token: number): void {
    const overlapMs = (this.#holdsUntilMs[1 - client] as number) - world().nowMs;
    if (overlapMs > 0)
      throw new Violation('one-holder', `the lock was granted ${Math.round(overlapMs)} ms before its holder's signal aborts`);
    if (token <= this.#lastToken) throw new Violation('rising-tokens', `token ${token} follows ${this.#lastToken}`);
    this.#lastToken = token;
    this.locks++;
  }
}
