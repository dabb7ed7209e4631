export { crdtSubject, defaultCrdtSettings } from './crdt.ts';
export { crdtWorld } from './crdt-world.ts';
export { replicatedType, replicatedTypes } from './definition.ts';
export { type ReplicatedKind, replicatedKinds } from './kinds.ts';
export { type CrdtMutant, crdtMutants, crdtMutantsOf } from './mutants/crdt-mutants.ts';
export { type Edit, type ReplicatedText, textKind } from './text.ts';
