/**
 * A small world of replicated data for the explorer. The invariant is that a replica shows the value that its
 * operations mean, in every order of arrival.
 */
import { checkFields, schema, type Value } from '../../../base/core/index.ts';
import type {
  AnyNode,
  Broken,
  Coverage,
  ExploreProtocolOptions,
  HistoryObserver,
  WorldEvent,
  WorldOptions,
} from '../../../simulator/index.ts';
import type { Operation } from './history.ts';
import { type Asked, KIND_FIELDS, type ReplicatedKind } from './kinds.ts';
import { ReplicaNode, replicaMessage, replicaTimers, type Shown } from './replica-node.ts';

interface Operations {
  readonly all: readonly Operation[];
  readonly broken: Broken | null;
}

class MeaningObserver implements HistoryObserver<Operations> {
  readonly invariants = ['meaning'] as const;
  readonly initial: Operations = { all: [], broken: null };
  readonly #kind: ReplicatedKind;

  constructor(kind: ReplicatedKind) {
    this.#kind = kind;
  }

  key({ all, broken }: Operations): string {
    return JSON.stringify([all.map(({ id, action, amount, knew }) => [id, action, amount, knew]).sort(), broken?.message ?? '']);
  }

  broken({ broken }: Operations): Broken | null {
    return broken;
  }

  observe(history: Operations, event: WorldEvent): Operations {
    if (event.kind !== 'indication' || history.broken !== null) return history;
    const { made, known, value } = event.indication as Shown;
    // What was lost in a crash was told to nobody, and its number is used again.
    const all = made === null ? history.all : [...history.all.filter(({ id }) => id !== made.id), made];
    const those = (ids: readonly number[]): readonly Operation[] => all.filter(({ id }) => ids.includes(id));
    const meaning = this.#kind.meaning(({ knew }) => those(knew))(those(known));
    if (meaning === undefined) return { all, broken: null };
    const [shown, meant] = [value, meaning].map(schema.value.render);
    const message = `n${event.node} shows ${shown}, and what it knows means ${meant}`;
    return { all, broken: shown === meant ? null : { invariant: 'meaning', message } };
  }
}

const ask = (key: string, action: Asked['action'], amount: number): Value => ({ key, action, amount });
/** Each change is made once, at any time. Messages arrive in any order, and none is duplicated. */
const coverage: readonly Coverage[] = [{ disk: 'instant', bounds: { timers: 0, crashes: 0, drops: 0, duplicates: 0 }, inputs: 4 }];

/** The devices of `count` users. Two of them add and remove the same item. */
export function crdtWorld(kind: ReplicatedKind, count: number): Omit<ExploreProtocolOptions, 'seed'> {
  checkFields('crdtWorld', kind, KIND_FIELDS, { unknown: 'ignore' });
  const nodes = Array.from({ length: count }, (_, i) => i + 1);
  const [key = 'milk'] = kind.keys ?? [];
  const asked = [ask(key, 'add', 1), ask(key, 'remove', 1), ask(key, 'add', 2), ask(key, 'remove', 1)];
  return {
    name: `${kind.name}, ${count} nodes`,
    protocol: { message: replicaMessage, record: replicaMessage, timers: replicaTimers } as unknown as WorldOptions['protocol'],
    create: (id) => new ReplicaNode(id, nodes, kind, 1000) as unknown as AnyNode,
    nodes,
    inputs: asked.map((op, i) => ({
      node: nodes[i % count] as number,
      from: count + 1,
      request: { id: i + 1, session: 0, op, mode: 'write' },
    })),
    observer: new MeaningObserver(kind),
    coverage,
  };
}
