/**
 * The definition of replicated data types for the simulator. Every server is a device whose user changes its copy.
 * After every change the promises are checked: replicas that know the same operations show the same value, this value
 * follows from the meaning of the type, and messages come after what their authors saw.
 */

import { checkFields, InvariantViolation, LightconeError, type NodeId, type Schema, schema, type Value } from '../../../base/core/index.ts';
import { GameClient } from '../../../protocols/broadcast/index.ts';
import type { PlannedOperation } from '../../../simulator/index.ts';
import {
  type AnyNode,
  type Goal,
  generalGoals,
  Invariants,
  type Reach,
  type Settings,
  type Subject,
  withoutLeases,
} from '../../../simulator/index.ts';
import { CausalOrder, type ReplicaStep, StrongConvergence } from '../../../verdicts/checkers/index.ts';
import { crdtDescription } from './description.ts';
import { type Meaning, type Operation, operationName } from './history.ts';
import { KIND_FIELDS, type ReplicatedKind } from './kinds.ts';
import { ReplicaNode, replicaMessage, replicaTimers, type Shown } from './replica-node.ts';
import { SyncNode } from './sync-node.ts';
import { type SyncMode, syncModes } from './sync-protocols.ts';
import { neighboursOf, type Topology, topologies } from './topology.ts';

/**
 * `pauseMs`: the minimum pause of a user after a change. `sync`: `broadcast`, or one of the protocols in `sync-protocols.ts`.
 * `topology`: who is connected to whom in these protocols.
 */
export const defaultCrdtSettings = { exchangeMs: 200, giveUpMs: 1000, pauseMs: 300, sync: 'broadcast', topology: 'mesh' } as const;

interface CrdtSettings {
  readonly exchangeMs: number;
  readonly giveUpMs: number;
  readonly pauseMs: number;
  readonly sync: 'broadcast' | SyncMode;
  readonly topology: Topology;
}

const choices = { sync: ['broadcast', ...syncModes], topology: topologies } as const;

/** Only relays deliver changes out of causal order, and some bugs need that. */
const drawnSync = ['relay', ...choices.sync];

function settingsOf(given: Settings): CrdtSettings {
  const settings = { ...defaultCrdtSettings, ...given };
  for (const name of ['sync', 'topology'] as const) {
    const [value, allowed] = [settings[name], choices[name] as readonly string[]];
    if (!allowed.includes(value))
      throw new LightconeError('LC_USAGE', `the setting ${name} is one of ${allowed.join(', ')}, not ${JSON.stringify(value)}`, {
        name,
        value,
      });
  }
  return settings;
}

function createNode(kind: ReplicatedKind, id: NodeId, peers: readonly NodeId[], { sync, topology, exchangeMs }: CrdtSettings): unknown {
  if (sync === 'broadcast' || kind.create(`n${id}`).data === undefined) return new ReplicaNode(id, peers, kind, exchangeMs * 1000);
  return new SyncNode(id, neighboursOf(topology, id, peers), kind, sync, exchangeMs * 1000);
}

const goals: readonly Goal[] = [
  { name: 'changed-at-once', about: 'two replicas changed the same key without knowing of each other' },
  { name: 'removed-while-added', about: 'one replica removed a key while another added to it' },
];

const items = ['milk', 'beer', 'bread', 'eggs'];

/** Every fourth change removes. */
const operationOf =
  ({ keys = items, mostAmount = 3 }: ReplicatedKind) =>
  ({ f, key, value }: PlannedOperation): Value => ({
    key: keys[key % keys.length] as string,
    action: f === 'read' ? 'read' : value % 4 === 0 ? 'remove' : 'add',
    amount: 1 + ((value * 7) % mostAmount),
  });

class Meant extends Invariants {
  readonly #meaning: ReturnType<Meaning>;
  readonly #reach: Reach;
  readonly #operations = new Map<number, Operation>();
  readonly #convergence = new StrongConvergence();
  /** null: changes may arrive in any order. */
  readonly #order: CausalOrder | null;

  constructor(kind: ReplicatedKind, reach: Reach) {
    super();
    this.#meaning = kind.meaning(({ knew }) => this.#all(knew));
    this.#reach = reach;
    this.#order = kind.ordered === true ? new CausalOrder() : null;
  }

  override believed(node: NodeId, kind: string, value: Value): void {
    if (kind !== 'x-changes') return;
    const step = value as ReplicaStep;
    const differs = this.#convergence.take(`n${node}`, step);
    if (differs !== null) throw new InvariantViolation('strong-eventual-consistency', differs);
    const early = this.#order?.take(`n${node}`, step) ?? null;
    if (early !== null) throw new InvariantViolation('causal-order', early);
  }

  override indicated(node: NodeId, told: unknown): void {
    const { made, known, value } = told as Shown;
    if (made !== null) this.#made(made);
    const meaning = this.#meaning(this.#all(known));
    if (meaning === undefined) return;
    const [shown, meant] = [value, meaning].map(schema.value.render);
    if (meant !== shown) throw new InvariantViolation('meaning', `n${node} shows ${shown}, and what it knows means ${meant}`);
  }

  #all(ids: readonly number[]): readonly Operation[] {
    return ids.flatMap((id) => this.#operations.get(id) ?? []);
  }

  #made(made: Operation): void {
    // The operation would be in its own past.
    if (this.#operations.has(made.id) && this.#all(made.knew).some(({ id, knew }) => id === made.id || knew.includes(made.id)))
      throw new InvariantViolation('meaning', `the id ${operationName(made.id)} is used twice, so its changes have no order`);
    for (const other of this.#operations.values()) {
      if (other.key !== made.key || other.replica === made.replica || made.knew.includes(other.id)) continue;
      this.#reach('changed-at-once');
      if (other.action !== made.action) this.#reach('removed-while-added');
    }
    this.#operations.set(made.id, made);
  }
}

export function crdtSubject(kind: ReplicatedKind): Subject {
  checkFields('crdtSubject', kind, KIND_FIELDS, { unknown: 'ignore' });
  return {
    name: kind.name,
    version: 1,
    message: replicaMessage as Schema<unknown>,
    record: replicaMessage as Schema<unknown>,
    timers: replicaTimers,
    ...crdtDescription(kind.keys ?? items),
    model: null,
    tolerates(settings) {
      // A plan is drawn with this, so a wrong setting is refused before a run.
      settingsOf(settings);
      return withoutLeases;
    },
    create: (id, peers, settings) => createNode(kind, id, peers, settingsOf(settings)) as AnyNode,
    client: (id, players, settings, incarnation) =>
      new GameClient(id, {
        players,
        // A user has one device at a time.
        deal: (op, devices, choose) => new Map([[devices[choose(devices.length)] as NodeId, op]]),
        enough: 1,
        giveUpUs: settingsOf(settings).giveUpMs * 1000,
        leastUs: settingsOf(settings).pauseMs * 1000,
        incarnation,
      }) as unknown as AnyNode,
    drawSettings: (random) => ({
      exchangeMs: random.pick([50, 200, 1000]),
      ...(kind.drawsSync === true ? { sync: random.pick(drawnSync), topology: random.pick(choices.topology) } : {}),
    }),
    operation: operationOf(kind),
    withoutCas: true,
    invariants: (reach) => new Meant(kind, reach),
    goals,
    beyond: generalGoals.map(({ name }) => name),
  };
}
