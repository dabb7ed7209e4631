/** Replicated data types as one value each: how they are simulated, explored and tested by mutants. */
import { checkFields } from '../../../base/core/index.ts';
import { type ProtocolDefinition, protocolOf } from '../../../simulator/index.ts';
import { crdtSubject, defaultCrdtSettings } from './crdt.ts';
import { crdtWorld } from './crdt-world.ts';
import { KIND_FIELDS, type ReplicatedKind, replicatedKinds } from './kinds.ts';
import { crdtMutantsOf } from './mutants/crdt-mutants.ts';

export function replicatedType(kind: ReplicatedKind): ProtocolDefinition {
  checkFields('replicatedType', kind, KIND_FIELDS, { unknown: 'ignore' });
  return protocolOf<Pick<ReplicatedKind, 'create'>>({
    name: kind.name,
    defaultSettings: defaultCrdtSettings,
    mutants: crdtMutantsOf(kind.name),
    subject: ({ create = kind.create }) => crdtSubject({ ...kind, create }),
    explore: {
      about: 'two users add and remove the same item, in every order of arrival',
      nodes: 2,
      world: (count, { create = kind.create }) => crdtWorld({ ...kind, create }, count),
    },
  });
}

export const replicatedTypes: readonly ProtocolDefinition[] = replicatedKinds.map(replicatedType);
