/** Three machines whose service manager runs `up --peers` with the same command whenever it has ended. */
import { methods } from '../../../src/libraries/store/messages/index.ts';
import type { ServerConfig } from '../../../src/libraries/store/server/index.ts';
import { runMember } from '../../../src/libraries/store/server/testing.ts';
import { call } from './client-port.ts';
import { LOCK_SECONDS } from './clients.ts';
import { Directory, Disk } from './disk.ts';
import { Network } from './network.ts';
import { type Machine, SimulatedProcess, Violation, world } from './world.ts';

export const FOLDER = '/data/member';
const peerUrlOf = ({ host }: Machine): string => `http://${host}:2380`;
export const storeIdOn = (disk: Disk): string => JSON.parse(String(disk.file(`${FOLDER}/member.json`).bytes)).clusterId;

export class Deployment {
  readonly machines: readonly Machine[];
  readonly backups = new Directory();
  readonly processes = new Set<SimulatedProcess>();
  /** The disks that the operator has damaged. No other may be found so. */
  readonly damaged = new Set<Disk>();
  /** The `--restore` of the command. Nobody ever takes it out again. */
  restore: string | undefined;
  /** The `--abandon` of the command, which also stays. */
  readonly abandoned: string[] = [];
  /** The machine whose `--peers` names only itself. */
  alone: Machine | undefined;
  /** Machines that have failed, and start nothing until they are repaired. */
  readonly failed = new Set<Machine>();
  /** Disks with acknowledged writes, and the only store that each may join. */
  readonly guarded = new Map<Disk, string>();
  onLog: ((line: string) => void) | undefined;
  readonly #note: (line: string) => void;
  readonly #stoppers = new Map<SimulatedProcess, AbortController>();
  readonly #ready = new Set<SimulatedProcess>();
  readonly #addresses = new Map<Disk, { readonly peerUrl: string; readonly movedFrom: string | undefined }>();
  readonly #settings: Partial<ServerConfig>;
  readonly #usesContainers: boolean;

  constructor(note: (line: string) => void) {
    const { random } = world();
    this.#note = note;
    world().network = new Network(random.pick([1, 5, 40]));
    this.machines = ['a', 'b', 'c'].map((host) => ({ host, disk: new Disk(this.backups), clockOffsetMs: 0, process: null }));
    world().network.machines.push(...this.machines);
    this.#usesContainers = random.below(3) === 0;
    this.#settings = {
      electionTimeoutMs: 3000,
      snapshotAfterBytes: random.pick([3000, 10_000, 1e6]),
      segmentBytes: random.pick([2048, 8192]),
      keepRevisions: 100_000,
      restoreWaitSeconds: random.below(20) === 0 ? undefined : LOCK_SECONDS,
    };
  }

  /** `isApart`: in another container, beside a process that still has the folder. */
  start(machine: Machine, isApart = this.#usesContainers): void {
    if (this.failed.has(machine)) return;
    const process = new SimulatedProcess(machine, isApart ? `container ${world().random.u32()}` : machine.host);
    const stopper = new AbortController();
    machine.process = process;
    this.processes.add(process);
    this.#stoppers.set(process, stopper);
    const log = (line: string): void => {
      this.#note(`${machine.host} ${line}`);
      if (/damaged|is missing|lost its records/.test(line) && !this.damaged.has(process.disk))
        world().fail(new Violation('one-writer', line));
      const [joined, kept] = [/^joins store (\w+)/.exec(line)?.[1], this.guarded.get(process.disk)];
      if (joined && kept && joined !== kept)
        world().fail(new Violation('folder-kept', `${machine.host} gave up store ${kept} for ${joined}`));
      world().after(0, () => this.onLog?.(line), null);
    };
    const ended = (how: string): void => {
      log(`ends: ${how}`);
      if (!/^stopped|^removed|is in use by|taken over|is a copy of the member/.test(how) && machine.process === process)
        world().fail(new Violation('starts', `${machine.host} has failed: ${how}`));
      this.kill(process, world().random.below(2000));
    };
    const events = { log, serving: () => this.#ready.delete(process), ready: () => this.#ready.add(process) };
    const config = this.#configOf(machine);
    world().after(0, () => void runMember(config, events, stopper.signal).then(ended, (error: Error) => ended(error.message)), process);
  }

  /** The service manager starts the next process after `downMs`. */
  kill(process: SimulatedProcess | null, downMs: number, cutsPower = false): void {
    if (process === null || !this.processes.delete(process)) return;
    const { machine } = process;
    process.isAlive = false;
    world().network.processEnded(process, cutsPower);
    if (cutsPower) {
      for (const other of this.processes) if (other.disk === process.disk) this.kill(other, downMs);
      process.disk.data.cutPower(world().random);
    }
    if (machine.process !== process) return;
    machine.process = null;
    world().after(downMs, () => machine.process ?? this.start(machine), null);
  }

  /** SIGTERM. */
  stop(process: SimulatedProcess): void {
    world().after(0, () => this.#stoppers.get(process)?.abort(), process);
  }

  /** The machine comes back with another disk: an empty one, or one with `data`. */
  replaceDisk(machine: Machine, downMs: number, data?: Directory): void {
    this.mount(machine, downMs, new Disk(this.backups, data));
  }

  mount(machine: Machine, downMs: number, disk: Disk): void {
    for (const process of this.processes) if (process.machine === machine) this.kill(process, downMs, true);
    machine.disk = disk;
  }

  isReady({ process }: Machine): boolean {
    return process !== null && this.#ready.has(process);
  }

  /** Whether every machine runs a voter that has caught up, and the store lists just those. */
  async isWhole(): Promise<boolean> {
    const areReady = (): boolean => this.machines.every((machine) => this.isReady(machine));
    if (!areReady()) return false;
    const lists = await Promise.all(this.machines.map(({ process }) => call(process, methods.memberList, { linearizable: true })));
    const expected = this.machines.map(peerUrlOf).sort().join();
    const listed = lists.map((list) => list?.response.members?.map(({ peerURLs, isLearner }) => (isLearner ? '' : peerURLs?.[0])));
    // After an exchange of addresses, the list has the same ones before it is corrected.
    const ownUrls = lists.map((list) => list?.response.members?.find(({ ID }) => ID === list.memberId)?.peerURLs?.[0]);
    return (
      areReady() &&
      this.machines.every((machine, at) => ownUrls[at] === peerUrlOf(machine)) &&
      listed.every((urls) => urls?.sort().join() === expected)
    );
  }

  /** What `up` derives from its command and from `members.json`. */
  #configOf(machine: Machine): ServerConfig {
    const peerUrl = peerUrlOf(machine);
    const before = this.#addresses.get(machine.disk) ?? { peerUrl, movedFrom: undefined };
    const movedFrom = before.peerUrl === peerUrl ? before.movedFrom : before.peerUrl;
    this.#addresses.set(machine.disk, { peerUrl, movedFrom });
    const origin = { peers: machine === this.alone ? [peerUrl] : this.machines.map(peerUrlOf).sort(), restore: this.restore };
    return {
      ...this.#settings,
      name: machine.host,
      dir: FOLDER,
      clientUrl: `http://${machine.host}:2379`,
      peerUrl,
      movedFrom,
      origin,
      abandoned: [...this.abandoned],
    };
  }
}
