/**
 * Carries out a fault schedule on a world. A symbolic target is resolved when its fault begins. `resolved` is the same
 * schedule with node names instead of symbols, and replays exactly. Faults may overlap: a node is up if no fault holds
 * it down, and a link works as the base plan says plus every active fault.
 */
import { hashText, LightconeError, type NodeId, Random, type Value } from '../../base/core/index.ts';
import { type Fault, momentaryFaults, resolveFault, type Target, targetResolver } from '../../verdicts/scenario/index.ts';
import { Liars } from '../adversaries/liars.ts';
import type { Reach } from '../definition/subject.ts';
import type { Beliefs } from '../judging/beliefs.ts';
import type { CrashMode, Disk } from '../world/disk.ts';
import { MESSAGE } from '../world/event-kinds.ts';
import type { LocalClock } from '../world/local-clock.ts';
import { namesOf } from '../world/names.ts';
import type { Observer } from '../world/observer.ts';
import type { World } from '../world/world.ts';
import type { FaultReactions } from './caused-faults.ts';
import { faultUs, LinkFaults } from './link-faults.ts';

/** Receives reports of faults. */
export interface FaultListener {
  /** `node` is about to crash. `unsynced` of its records are not durable. */
  dying(node: NodeId, unsynced: number): void;
  /** `node` crashed and lost `lost` records. */
  died(node: NodeId, lost: number): void;
  diskLost(node: NodeId): void;
  began(fault: Fault, node: NodeId): void;
}

type NodeFault = Exclude<Extract<Fault, { readonly node: Target }>, { readonly fault: 'partition' }>;
/** A fault of a node, not of links. */
export const isNodeFault = (fault: Fault): fault is NodeFault => fault.fault !== 'partition' && 'node' in fault;

const isMomentary = ({ fault }: Fault): boolean => momentaryFaults.some((kind) => kind === fault);

/** The director's code for `wake`. */
export const LIAR_WAKES = 6;

/** The director's code for an entry of `work`. */
export const CAUSED_WORK_DUE = 9;

export class FaultDriver {
  /** What a subject that causes faults has scheduled, by number. */
  readonly work = new Map<number, () => void>();
  /** The plan's faults, and after them those that the run itself asked for. */
  readonly schedule: Fault[];
  /** The faults that began, with node names instead of symbols. */
  readonly resolved: Fault[] = [];
  /** The faults of the liveness phase that began. They are not part of the schedule. */
  readonly afterHeal: Fault[] = [];
  /** Of a subject that reacts to the schedule. */
  reactions: FaultReactions | null = null;
  readonly #world: World;
  readonly #beliefs: Beliefs;
  readonly #listener: FaultListener;
  readonly #observer: Observer | null;
  readonly #names: readonly string[];
  readonly #servers: readonly string[];
  readonly #links: LinkFaults;
  readonly #liars: Liars;
  /** What each fault of the schedule resolved to, while it is active. */
  readonly #active = new Map<number, readonly Fault[]>();
  /** How many active faults hold a node down, paused, full. */
  readonly #down: Int32Array;
  readonly #paused: Int32Array;
  readonly #full: Int32Array;
  /** Faults outside the schedule have negative numbers. */
  #lastUnscheduled = -1;

  constructor(world: World, beliefs: Beliefs, listener: FaultListener, observer: Observer | null, reach: Reach = () => {}) {
    this.#world = world;
    this.schedule = [...world.plan.faults];
    this.#beliefs = beliefs;
    this.#listener = listener;
    this.#observer = observer;
    this.#names = namesOf(world.plan);
    this.#servers = this.#names.slice(0, world.plan.nodes);
    this.#down = new Int32Array(world.size);
    this.#paused = new Int32Array(world.size);
    this.#full = new Int32Array(world.size);
    this.#links = new LinkFaults(world.network, world.plan);
    this.#liars = new Liars(world, beliefs, reach, {
      restart: (node, journal) => this.#restartWith(node, journal),
      wakeAt: (atUs, index) => world.schedule(atUs, LIAR_WAKES, index),
    });
  }

  /** Begins fault number `index` of the schedule. Returns false if no node is its target at the moment. */
  begin(index: number): boolean {
    const leader = this.#beliefs.leader();
    const who = targetResolver(this.#servers, leader === 0 ? null : (this.#names[leader - 1] as string));
    const faults = resolveFault(this.schedule[index] as Fault, this.#servers, who);
    if (faults.length === 0) {
      this.#observer?.note(`fault ${index + 1} skipped: no node is its target now`);
      return false;
    }
    this.resolved.push(...faults);
    this.#begin(index, faults);
    for (const fault of faults) this.reactions?.began(fault);
    return true;
  }

  /** Begins a fault that a replay does not need to know. Returns the function that ends it. */
  beginUnscheduled(fault: Fault): () => void {
    const index = --this.#lastUnscheduled;
    this.#begin(index, [fault]);
    return () => this.end(index);
  }

  /** Begins faults that last until the end of the run and are not part of the schedule. */
  freeze(faults: readonly Fault[]): void {
    this.afterHeal.push(...faults);
    this.#begin(-1, faults);
  }

  /** Ends the faults of `freeze`. Returns false if none of them lasted. */
  thaw(): boolean {
    const lasting = this.afterHeal.filter((fault) => !isMomentary(fault));
    this.#active.set(-1, lasting);
    this.end(-1);
    return lasting.length > 0;
  }

  /** Ends a fault now, and records its duration for the replay. */
  endEarly(index: number): void {
    for (const fault of this.#active.get(index) ?? []) {
      const forMs = (this.#world.now - faultUs(fault.atMs)) / 1000;
      if (!isMomentary(fault)) this.resolved[this.resolved.lastIndexOf(fault)] = { ...fault, forMs };
    }
    this.end(index);
  }

  #begin(index: number, faults: readonly Fault[]): void {
    this.#active.set(index, faults);
    for (const fault of faults) {
      this.#world.hash.word(hashText(fault.fault, Math.floor(this.#world.now)));
      this.#observer?.fault('start', fault.fault, fault as unknown as Value);
      const id = isNodeFault(fault) ? this.#id(fault.node) : 0;
      if (isNodeFault(fault)) {
        this.#beginOnNode(fault, id);
        this.#world.subject.faulted?.(id, fault.fault, 'start');
      } else this.#links.begin(fault);
      this.#listener.began(fault, id);
    }
  }

  end(index: number): void {
    const faults = this.#active.get(index);
    if (faults === undefined) return;
    this.#active.delete(index);
    for (const fault of faults) {
      this.#observer?.fault('end', fault.fault, fault as unknown as Value);
      if (isNodeFault(fault)) {
        this.#world.subject.faulted?.(this.#id(fault.node), fault.fault, 'end');
        this.#endOnNode(fault, this.#id(fault.node));
      } else this.#links.end(fault);
      if (index >= 0) this.reactions?.ended(fault);
    }
  }

  /** Ends every active fault, in the order in which they began. `lyingOn`: Byzantine servers without an end continue to lie. */
  healAll(lyingOn: boolean): void {
    for (const [index, faults] of [...this.#active]) {
      const lasts = faults.every((fault) => fault.fault === 'adversary' && fault.forMs === undefined);
      if (!lyingOn || !lasts) this.end(index);
    }
  }

  *activeFaults(): Iterable<Fault> {
    for (const faults of this.#active.values()) yield* faults;
  }

  #id(name: string): NodeId {
    return this.#names.indexOf(name) + 1;
  }

  #beginOnNode(fault: NodeFault, id: NodeId): void {
    const world = this.#world;
    const index = id - 1;
    const disk = world.disks[index] as Disk;
    if (fault.fault === 'kill' || fault.fault === 'restart') this.#sendAfterKill(id);
    switch (fault.fault) {
      case 'kill':
      case 'torn-write':
      case 'power-loss':
      case 'disk-loss':
        this.#down[index] = (this.#down[index] as number) + 1;
        this.#kill(id, fault.fault === 'torn-write' ? 'torn' : fault.fault === 'power-loss' ? 'drop' : this.#crashMode(id));
        if (fault.fault === 'disk-loss') {
          disk.lose();
          this.#listener.diskLost(id);
        }
        break;
      case 'restart':
        this.#kill(id, this.#crashMode(id));
        if (this.#down[index] === 0) world.start(id);
        break;
      case 'version':
        this.#kill(id, this.#crashMode(id));
        world.versions[index] = fault.version;
        if (this.#down[index] === 0) world.start(id);
        break;
      case 'pause':
        this.#paused[index] = (this.#paused[index] as number) + 1;
        world.pause(id);
        break;
      case 'disk-full':
        this.#full[index] = (this.#full[index] as number) + 1;
        disk.full = true;
        break;
      case 'slow-disk':
        disk.slowUs = faultUs(fault.syncMs);
        break;
      case 'clock-jump':
        (world.clocks[index] as LocalClock).jump(world.now, faultUs(fault.byMs));
        world.rearm(id, true);
        break;
      case 'clock-drift':
        (world.clocks[index] as LocalClock).drift(world.now, fault.ppm);
        world.rearm(id);
        break;
      case 'adversary':
        this.#liars.begin(fault, id);
        break;
      case 'action':
        if (world.subject.operatorActions?.includes(fault.name) === true) break;
        throw new LightconeError('LC_FAULT_UNSUPPORTED', `a simulated node knows no operator's action ${JSON.stringify(fault.name)}`, {
          action: fault.name,
        });
    }
  }

  #endOnNode(fault: NodeFault, id: NodeId): void {
    const world = this.#world;
    const index = id - 1;
    const disk = world.disks[index] as Disk;
    switch (fault.fault) {
      case 'kill':
      case 'torn-write':
      case 'power-loss':
      case 'disk-loss':
        this.#down[index] = (this.#down[index] as number) - 1;
        if (this.#down[index] === 0) world.start(id);
        break;
      case 'pause':
        this.#paused[index] = (this.#paused[index] as number) - 1;
        if (this.#paused[index] === 0) world.resume(id);
        break;
      case 'disk-full':
        this.#full[index] = (this.#full[index] as number) - 1;
        disk.full = (this.#full[index] as number) > 0;
        if (!disk.full) world.resumeDisk(id);
        break;
      case 'slow-disk':
        disk.slowUs = -1;
        break;
      case 'clock-drift':
        (world.clocks[index] as LocalClock).drift(world.now, 0);
        world.rearm(id);
        break;
      case 'adversary':
        this.#liars.end(fault);
    }
  }

  /** A Byzantine server has something to do now. */
  wake(index: number): void {
    this.#liars.wake(index);
  }

  /** A liar lives again with an old disk. */
  #restartWith(id: NodeId, journal: readonly unknown[]): void {
    this.#kill(id, 'drop');
    (this.#world.disks[id - 1] as Disk).journal = [...journal];
    if (this.#down[id - 1] === 0) this.#world.start(id);
  }

  #sendAfterKill(id: NodeId): void {
    const { nodes, subject, post } = this.#world;
    const node = nodes[id - 1] ?? null;
    if (node !== null) for (const { to, message } of subject.afterKill?.(node) ?? []) post.depart(MESSAGE, id, to, message);
  }

  #kill(id: NodeId, mode: CrashMode): void {
    const world = this.#world;
    if (!world.isUp(id)) return;
    this.#listener.dying(id, (world.disks[id - 1] as Disk).records.length);
    this.#listener.died(id, world.crash(id, mode));
  }

  /** Depends on who dies and when, not on other faults of the schedule. */
  #crashMode(id: NodeId): CrashMode {
    const random = new Random(this.#world.plan.seed, 'crash', id, this.#world.now);
    return random.pick(['drop', 'drop', 'prefix', 'keep'] as const);
  }
}

/** The time at which a fault of a schedule ends. Null: it ends at the heal. */
export const endUs = (fault: Fault): number | null => (fault.forMs === undefined ? null : faultUs(fault.atMs + fault.forMs));
