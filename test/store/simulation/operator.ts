/**
 * The faults of one seed. Crashes, freezes and cut links come at any time. A disk is lost, damaged or put back only while the others
 * are intact; when more are lost, the store must stay down until a restore.
 */
import { decode } from '../../../src/libraries/store/etcd/index.ts';
import { methods } from '../../../src/libraries/store/messages/index.ts';
import { backUpFolder } from '../../../src/libraries/store/server/index.ts';
import { SnapshotPart } from '../../../src/libraries/store/state/index.ts';
import { call } from './client-port.ts';
import { Clients } from './clients.ts';
import { Deployment, FOLDER, storeIdOn } from './deployment.ts';
import { type Directory, Disk, Inode } from './disk.ts';
import { type Machine, SimulatedProcess, Violation, world } from './world.ts';

const DAY_MS = 86_400_000;
/** Cut links, stale names and freezes have ended after this time. */
const LONGEST_FAULT_MS = 15_000;
const RECOVERY_MS = 150_000;

interface Backup {
  readonly path: string;
  readonly keys: readonly string[];
  /** The store of the backup, and its ancestors. */
  readonly stores: readonly string[];
  readonly term: number;
  readonly index: number;
}

const below = (limit: number): number => world().random.below(limit);

export class Operator {
  readonly #store: Deployment;
  readonly clients: Clients;
  readonly #note: (line: string) => void;
  readonly #count: (fault: string) => void;
  #backup: Backup | undefined;
  #copy: { readonly machine: Machine; readonly data: Directory } | undefined;
  #ancestors: readonly string[] = [];
  /** The disks of machines that run without their volumes. The clients stay away from those. */
  readonly #unmounted = new Set<Disk>();
  #calmAtMs = 0;
  #hasLostDisk = false;
  #names = 0;

  constructor(note: (line: string) => void, count: (fault: string) => void) {
    this.#note = note;
    this.#count = count;
    this.#store = new Deployment(note);
    this.clients = new Clients(() => [...this.#store.processes].filter(({ disk }) => !this.#unmounted.has(disk)));
  }

  async run(): Promise<void> {
    const { random } = world();
    for (const machine of this.#store.machines)
      world().after(below(random.pick([1, 1000])), () => machine.process ?? this.#store.start(machine));
    this.clients.start();
    const faults: (readonly [string, (machine: Machine) => unknown])[] = [
      ['kill', (machine) => this.#interrupt(machine, (process) => this.#store.kill(process, below(3000)))],
      ['power cut', (machine) => this.#interrupt(machine, (process) => this.#store.kill(process, below(3000), true))],
      ['power cut of all', () => this.#killAll()],
      ['SIGTERM', ({ process }) => process && this.#store.stop(process)],
      ['cut link', (machine) => this.#isolate(machine, random.between(1000, 10_000))],
      ['stale name', (machine) => this.#misdirect(machine, random.between(1000, 10_000))],
      ['freeze', (machine) => this.#interrupt(machine, (process) => this.#freeze(process, below(9000)))],
      ['second process beside a frozen one', (machine) => this.#interrupt(machine, (process) => this.#takeOver(process))],
      ['empty disk', (machine) => this.#emptyDisk(machine)],
      ['damaged folder', (machine) => this.#damage(machine)],
      ['older copy', (machine) => this.#putBackCopy(machine)],
      ['member removed', (machine) => this.#remove(machine)],
      ['new address', (machine) => (below(2) === 0 ? this.#move(machine) : this.#exchangeAddresses(machine))],
      ['two empty disks, then a restore', (machine) => this.#loseMajority(machine)],
      ['restore', () => this.#restoreEarlier()],
      ['machines return after a restore', (machine) => this.#returnAfterRestore(machine)],
      ['start without volumes', () => this.#startWithoutVolumes()],
    ];
    // Each seed has a few kinds, so that those meet each other often.
    const kinds = random.shuffle(faults).slice(0, random.between(2, 5));
    for (let left = random.pick([1, 2, 2, 3, 5]); left > 0; left--) {
      await world().sleep(below(random.pick([100, 1000, 3000])));
      const [[name, inject], machine] = [random.pick(kinds), random.pick(this.#store.machines)];
      this.#note(`-- ${name} (${machine.host})`);
      this.#count(name);
      await inject(machine);
      this.#calmAtMs = world().nowMs + LONGEST_FAULT_MS;
    }
    await this.#checkRecovery();
  }

  async #until(what: string, holds: () => Promise<boolean> | boolean): Promise<void> {
    for (const endMs = world().nowMs + RECOVERY_MS; !(await holds()); await world().sleep(1000))
      if (world().nowMs > endMs) throw new Violation('recovers', `after ${RECOVERY_MS / 1000} s, it is still not true that ${what}`);
  }

  async #whole(): Promise<void> {
    await this.#until('all three machines vote', () => this.#store.isWhole());
    // A member may have applied entries that it is still writing.
    await world().sleep(100);
  }

  async #checkRecovery(): Promise<void> {
    const { clients } = this;
    await this.#until('no process is frozen', () => [...this.#store.processes].every(({ backlog }) => backlog === null));
    await this.#whole();
    const { locks, writes } = clients;
    await this.#until('a lock is granted and a write acknowledged', () => clients.locks > locks && clients.writes > writes);
    for (const machine of this.#store.machines)
      await this.#until(`${machine.host} serves reads`, () => machine.process !== null && clients.checkWrites(4, machine.process));
    let history = null;
    for (let tries = 0; history === null && tries < 30; tries++) {
      history = await call(world().random.pick(this.#store.machines).process, methods.range, { key: 'w/', revision: 1 });
      if (history === null) await world().sleep(700);
    }
    if (history === null) throw new Violation('history-stays', 'revision 1 cannot be read');
  }

  /** Mostly in the middle of its work on the disk. */
  async #interrupt({ process }: Machine, run: (process: SimulatedProcess) => void): Promise<void> {
    if (process === null || process.backlog !== null) return;
    const interruption = { operations: below(world().random.pick([2, 30])), run: () => run(process) };
    process.interruption = interruption;
    for (let waits = 0; waits < 10 && process.interruption === interruption; waits++) await world().sleep(200);
    if (process.interruption !== interruption) return;
    process.interruption = null;
    run(process);
  }

  #killAll(): void {
    for (const { process } of this.#store.machines) this.#store.kill(process, below(3000), true);
  }

  #isolate(machine: Machine, forMs: number): void {
    const { network, random } = world();
    const kind = random.pick(['all', 'all', 'one peer', 'outgoing']);
    for (const other of this.#store.machines.filter((each) => each !== machine).slice(kind === 'one peer' ? 1 : 0)) {
      network.cut(machine, other, forMs);
      if (kind !== 'outgoing') network.cut(other, machine, forMs);
    }
  }

  /** New connections to this machine reach another. */
  #misdirect({ host }: Machine, forMs: number): void {
    const { network, random } = world();
    network.staleNames.set(host, random.pick(this.#store.machines.filter((other) => other.host !== host)));
    world().after(forMs, () => network.staleNames.delete(host), null);
  }

  #freeze(process: SimulatedProcess, forMs: number): void {
    process.backlog ??= [];
    world().after(forMs, () => world().thaw(process), null);
  }

  #takeOver(process: SimulatedProcess): void {
    const frozenMs = world().random.between(4000, 10_000);
    this.#freeze(process, frozenMs);
    if (process.machine.process === process) this.#store.start(process.machine, true);
    // If it thaws in time, it keeps the folder until the end of its grace period.
    world().after(frozenMs + 3000, () => this.#store.kill(process, 0), null);
  }

  /** The first loss may come at any time, also while the store is being founded. */
  async #emptyDisk(machine: Machine): Promise<void> {
    if (this.#hasLostDisk || below(2) === 0) await this.#whole();
    this.#hasLostDisk = true;
    this.#store.replaceDisk(machine, below(2000));
  }

  async #beforeLoss(): Promise<void> {
    await this.#whole();
    this.#hasLostDisk = true;
  }

  async #damage(machine: Machine): Promise<void> {
    await this.#beforeLoss();
    const { disk } = machine;
    for (const process of this.#store.processes) if (process.disk === disk) this.#store.kill(process, below(2000));
    this.#store.damaged.add(disk);
    const folder = `${FOLDER}/${world().random.pick(['log', 'snapshots'])}`;
    if (below(3) === 0) disk.link(`${FOLDER}/member.json`, null);
    else for (const name of disk.directory(folder).names.keys()) disk.file(`${folder}/${name}`).write(Buffer.from('damage'), 9);
  }

  async #putBackCopy(machine: Machine): Promise<void> {
    await this.#whole();
    this.#copy ??= { machine, data: machine.disk.data.copy() };
    await world().sleep(below(4000));
    await this.#beforeLoss();
    const { machine: owner, data } = this.#copy;
    const running = storeIdOn(owner.disk);
    this.#store.replaceDisk(owner, below(2000), data.copy());
    const copied = storeIdOn(owner.disk);
    if (copied !== running && !this.#ancestors.includes(copied) && !this.#store.abandoned.includes(copied)) await this.#abandon(owner);
  }

  /** The machine holds a store that the running store does not descend from, so it must keep its folder until it is told otherwise. */
  async #abandon(machine: Machine): Promise<void> {
    const id = storeIdOn(machine.disk);
    this.#store.guarded.set(machine.disk, id);
    await world().sleep(below(10_000));
    this.#store.guarded.delete(machine.disk);
    this.#store.abandoned.push(id);
    for (const process of this.#store.processes) this.#store.kill(process, below(2000));
  }

  async #remove(machine: Machine): Promise<void> {
    await this.#beforeLoss();
    const { process } = world().random.pick(this.#store.machines);
    const { members = [] } = (await call(process, methods.memberList, {}))?.response ?? {};
    const { ID } = members.find(({ peerURLs }) => peerURLs?.[0]?.includes(`//${machine.host}:`)) ?? {};
    if (ID !== undefined) await call(process, methods.memberRemove, { ID });
    await world().sleep(below(2000));
    this.#store.replaceDisk(machine, below(2000));
  }

  /** One machine or all. The command changes everywhere, so all are restarted. */
  async #move(machine: Machine): Promise<void> {
    await this.#beforeLoss();
    for (const process of this.#store.processes) this.#store.kill(process, below(2000));
    for (const moved of below(2) === 0 ? [machine] : this.#store.machines) moved.host = `${moved.host[0]}${++this.#names}`;
    this.#copy = undefined;
  }

  /** Two machines swap their addresses, or all three rotate. One may lose its disk before the member list is corrected. */
  async #exchangeAddresses(machine: Machine): Promise<void> {
    await this.#beforeLoss();
    for (const process of this.#store.processes) this.#store.kill(process, below(2000));
    const moved = world()
      .random.shuffle([...this.#store.machines])
      .slice(below(2));
    const hosts = moved.map(({ host }) => host);
    for (const [at, each] of moved.entries()) each.host = hosts[(at + 1) % hosts.length] as string;
    this.#copy = undefined;
    if (below(2) === 0) this.#store.replaceDisk(machine, below(2000));
  }

  /** `config backup --dir`, on an image of the disk. */
  #backUp(machine: Machine): Promise<Backup> {
    const path = `/backups/${++this.#names}`;
    const disk = new Disk(this.#store.backups, machine.disk.data.copy());
    disk.link(`${FOLDER}/member.lock`, null);
    const write = async (): Promise<Backup> => {
      const { bytes, position } = await backUpFolder('/data', this.#note);
      const parts: Uint8Array[] = [];
      for await (const part of bytes) parts.push(Buffer.from(part));
      disk.link(path, new Inode());
      disk.file(path).write(Buffer.concat(parts), 0);
      // After the header, each slice follows its own.
      const slices = parts.filter((_, at) => at > 0 && at % 2 === 0);
      const keys = slices.flatMap((slice) => decode(SnapshotPart, slice).versions?.map(({ key = '' }) => key) ?? []);
      return { path, keys: keys.filter((key) => key.startsWith('w/')), stores: [...this.#ancestors, storeIdOn(disk)], ...position };
    };
    const process = new SimulatedProcess({ ...machine, disk }, 'operator');
    const done = (resolve: (backup: Backup) => void) => (backup: Backup) => world().after(0, () => resolve(backup), null);
    const failed = (error: Error): void => world().fail(new Violation('one-writer', error.message));
    return new Promise((resolve) => world().after(0, () => void write().then(done(resolve), failed), process));
  }

  /** The two empty machines get the usual command, and the survivor may be out of their reach. */
  async #loseMajority(survivor: Machine): Promise<void> {
    await this.#beforeLoss();
    const reach = below(3);
    if (reach === 0) this.#isolate(survivor, 6000);
    if (reach === 1) this.#misdirect(survivor, 6000);
    for (const machine of this.#store.machines) if (machine !== survivor) this.#store.replaceDisk(machine, below(1000));
    await world().sleep(world().random.between(1000, 6000));
    this.#restore(await this.#backUp(survivor));
  }

  /** The backup is taken before further writes and locks, and may have been restored before. */
  async #restoreEarlier(): Promise<void> {
    await this.#beforeLoss();
    if (this.#backup === undefined || below(2) === 0) {
      const expected = [...this.clients.acknowledged];
      const all = await Promise.all(this.#store.machines.map((machine) => this.#backUp(machine)));
      this.#backup = all.sort((a, b) => b.term - a.term || b.index - a.index)[0] as Backup;
      const lost = expected.filter((key) => !this.#backup?.keys.includes(key));
      if (lost.length > 0) throw new Violation('no-lost-write', `the best offline backup lacks ${lost.join(', ')}`);
    }
    const { locks } = this.clients;
    await this.#until('a lock is granted', () => this.clients.locks > locks);
    this.#restore(this.#backup);
  }

  async #untilWritten(): Promise<void> {
    const { writes } = this.clients;
    await this.#until('a write is acknowledged', () => this.clients.writes > writes);
  }

  /** Two machines fail, and the third is restored alone. The two return with their old disks, and can reach the restored store. */
  async #returnAfterRestore(survivor: Machine): Promise<void> {
    const store = this.#store;
    await world().sleep(Math.max(0, this.#calmAtMs - world().nowMs));
    await this.#beforeLoss();
    const others = store.machines.filter((machine) => machine !== survivor);
    for (const machine of others) store.failed.add(machine);
    this.#killAll();
    const backup = await this.#backUp(survivor);
    store.alone = survivor;
    this.#restore(backup, [survivor]);
    await this.#untilWritten();
    store.guarded.set(survivor.disk, storeIdOn(survivor.disk));
    store.alone = undefined;
    if (below(2) === 0) store.kill(survivor.process, below(1000));
    await this.#until('the restored member is ready', () => store.isReady(survivor));
    await world().sleep(below(10_000));
    if (below(2) === 0) store.onLog = (line) => line.includes('has stopped serving') && this.#restartWithout(survivor);
    store.failed.clear();
    for (const machine of others) world().after(below(world().random.pick([1, 3000])), () => machine.process ?? store.start(machine));
    await this.#whole();
    store.onLog = undefined;
    // The survivor gets its usual command back.
    store.kill(survivor.process, below(1000));
  }

  /** Only their memory of the restored store now keeps the returned machines from serving. */
  #restartWithout(survivor: Machine): void {
    this.#store.onLog = undefined;
    this.#store.kill(survivor.process, 15_000, true);
    this.#killAll();
  }

  /** All machines found another store, which may be restored or get a write. The volumes return at once or one by one. */
  async #startWithoutVolumes(): Promise<void> {
    const store = this.#store;
    await this.#untilWritten();
    await this.#beforeLoss();
    const volumes = world().random.shuffle(store.machines.map((machine) => ({ machine, volume: machine.disk })));
    for (const { machine, volume } of volumes) {
      store.guarded.set(volume, storeIdOn(volume));
      store.replaceDisk(machine, below(1000));
      this.#unmounted.add(machine.disk);
    }
    await this.#whole();
    const isWritten = below(2) === 0 && (await call(world().random.pick(store.machines).process, methods.put, { key: 'stray' })) !== null;
    await this.#whole();
    if (isWritten) for (const { disk } of store.machines) store.guarded.set(disk, storeIdOn(disk));
    const pauseMs = world().random.pick([1, 3000, 12_000]);
    for (const { machine, volume } of volumes) {
      if (isWritten && machine === volumes.at(-1)?.machine && below(2) === 0) await this.#abandon(machine);
      else store.mount(machine, below(1000), volume);
      await world().sleep(below(pauseMs));
    }
    await this.#whole();
    this.#unmounted.clear();
  }

  #restore({ path, keys, stores }: Backup, machines = this.#store.machines): void {
    const clockOffsetMs = world().random.pick([0, 0, -DAY_MS, DAY_MS]);
    this.#note(`-- restores ${path}, with clocks ${clockOffsetMs} ms ahead`);
    this.#store.restore = path;
    this.#ancestors = stores;
    this.#store.guarded.clear();
    for (const machine of machines) {
      this.#store.replaceDisk(machine, below(1000));
      machine.clockOffsetMs = clockOffsetMs;
    }
    this.clients.restored(keys);
  }
}
