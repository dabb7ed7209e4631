/** A small state machine, and clusters of members in the test's own process. */
import { mkdtempSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Reader, Writer } from '../../../base/core/index.ts';
import type { MemberInfo, MemberMachine, MemberOptions } from './contract.ts';
import { Member } from './member.ts';

/** A list of texts. A command appends one, and its result is the new length. */
export class ListMachine implements MemberMachine<number> {
  items: string[] = [];
  sizeBytes = 0;

  apply(command: Uint8Array): number {
    this.sizeBytes += command.length;
    return this.items.push(Buffer.from(command).toString());
  }

  snapshot(): { next(): Uint8Array | null; close(): void } {
    const { items } = this;
    const { length } = items;
    let at = 0;
    const next = (): Uint8Array | null => {
      if (at === length) return null;
      const w = new Writer();
      while (at < length && w.length < 4096) w.text(items[at++] as string);
      return w.take();
    };
    return { next, close: () => {} };
  }

  restore(): { add(slice: Uint8Array): void; finish(): void } {
    const items: string[] = [];
    return {
      add: (slice) => {
        for (const r = new Reader(slice); r.at < r.end; ) items.push(r.text());
      },
      finish: () => {
        this.items = items;
        this.sizeBytes = items.reduce((sum, item) => sum + item.length, 0);
      },
    };
  }
}

export const write = <Result>(member: Member<Result>, text: string): Promise<Result> =>
  new Promise((resolve, reject) =>
    member.propose(Buffer.from(text), (error, result) => (error === null ? resolve(result as Result) : reject(error))),
  );

export const barrier = <Result>(member: Member<Result>): Promise<void> =>
  new Promise((resolve, reject) => member.barrier((error) => (error === null ? resolve() : reject(error))));

export async function until(holds: () => boolean, timeoutMs = 60_000): Promise<void> {
  const endMs = performance.now() + timeoutMs;
  while (!holds()) {
    if (performance.now() > endMs) throw new Error(`never came true: ${holds}`);
    await new Promise((resolve) => setTimeout(resolve, 2));
  }
}

/** Below the ports that the system hands out, so that no outgoing connection takes it while a member is down. */
export async function freePeerUrl(): Promise<string> {
  for (;;) {
    const port = 12_000 + Math.floor(Math.random() * 8000);
    const server = net.createServer();
    const isFree = await new Promise((resolve) => server.on('error', () => resolve(false)).listen(port, '127.0.0.1', () => resolve(true)));
    await new Promise((resolve) => server.close(resolve));
    if (isFree && !handedOut.has(port) && handedOut.add(port)) return `http://127.0.0.1:${port}`;
  }
}
const handedOut = new Set<number>();

export interface TestMember {
  readonly member: Member<number>;
  readonly machine: ListMachine;
  readonly lines: string[];
  readonly failures: Error[];
  readonly leaders: number[];
  removed: boolean;
}

type Settings = Partial<MemberOptions<number>> & { readonly machine?: ListMachine };

export class TestCluster {
  readonly root = mkdtempSync(join(tmpdir(), 'lightcone-member-'));
  readonly founders: MemberInfo[] = [];
  readonly #settings: (id: number) => Settings;
  readonly #started = new Map<number, TestMember>();

  private constructor(settings: (id: number) => Settings) {
    this.#settings = settings;
  }

  /** No member is started yet. */
  static async plan(count: number, settings: (id: number) => Settings = () => ({})): Promise<TestCluster> {
    const cluster = new TestCluster(settings);
    for (let id = 1; id <= count; id++)
      cluster.founders.push({ id, name: '', peerUrl: await freePeerUrl(), clientUrls: [], learner: false });
    return cluster;
  }

  dir(id: number): string {
    return join(this.root, `m${id}`);
  }

  at(id: number): TestMember {
    return this.#started.get(id) as TestMember;
  }

  async start(id: number, more: Settings = {}): Promise<TestMember> {
    const seen = {
      machine: more.machine ?? new ListMachine(),
      lines: [] as string[],
      failures: [] as Error[],
      leaders: [] as number[],
      removed: false,
    };
    const member = await Member.open<number>({
      dir: this.dir(id),
      machine: seen.machine,
      name: `m${id}`,
      peerUrl: this.founders[id - 1]?.peerUrl ?? '',
      clientUrls: [`http://client-${id}:2379`],
      bootstrap: { clusterId: 0xc1n, id, members: this.founders, join: false },
      electionTimeoutMs: 300,
      requestTimeoutMs: 60_000,
      segmentBytes: 16 * 1024,
      onLeader: (leader) => seen.leaders.push(leader),
      onRemoved: () => {
        seen.removed = true;
      },
      onFailure: (error) => seen.failures.push(error),
      log: (line) => seen.lines.push(line),
      ...this.#settings(id),
      ...more,
    });
    this.#started.set(id, Object.assign(seen, { member }));
    return this.at(id);
  }

  /** Returns once every founder has published its name. */
  async startAll(): Promise<this> {
    const started = await Promise.all(this.founders.map(({ id }) => this.start(id)));
    await until(() => started.every(({ member }) => member.members.every(({ name }) => name !== '') && member.leader !== 0));
    return this;
  }

  /** Starts a member that `addMember` returned. */
  join(added: MemberInfo, via: number, more: Settings = {}): Promise<TestMember> {
    const { clusterId, members } = this.at(via).member;
    return this.start(added.id, { peerUrl: added.peerUrl, bootstrap: { clusterId, id: added.id, members, join: true }, ...more });
  }

  /** The items of a member after a barrier. */
  async read(id: number): Promise<string[]> {
    await barrier(this.at(id).member);
    return this.at(id).machine.items;
  }

  stop(id: number): Promise<void> {
    return this.at(id).member.close();
  }

  async close(): Promise<void> {
    await Promise.all([...this.#started.values()].map(({ member }) => member.close()));
    rmSync(this.root, { recursive: true, force: true });
  }
}
