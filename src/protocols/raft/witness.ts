/** What a witness gets: everything that its votes need, without the data of clients. */
import type { NodeId } from '../../base/core/index.ts';
import { type Entry, entryKinds, makeEntry, type Snapshot } from './message.ts';

export function entriesForWitness(entries: readonly Entry[]): readonly Entry[] {
  return entries.map((entry) =>
    entry.kind === entryKinds.normal && entry.op !== null ? makeEntry(entry.term, entryKinds.stripped, 0, 0, null, 0) : entry,
  );
}

/** Its configuration lists the witness, even if the snapshot is older than the membership. */
export function snapshotForWitness(snapshot: Snapshot, id: NodeId): Snapshot {
  const { configuration } = snapshot;
  const witnesses = configuration.witnesses.includes(id) ? configuration.witnesses : [...configuration.witnesses, id].sort((a, b) => a - b);
  return { ...snapshot, data: null, configuration: { ...configuration, witnesses } };
}
