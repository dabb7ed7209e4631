/** The store's state machine behind the simulator's registers: a write is a put, and a compare-and-set is a transaction. */
import type { StateMachine, Value, Writer } from '../../../base/core/index.ts';
import { CompareTarget, type RangeResponse, type TxnResponse } from '../messages/index.ts';
import { restorePart, type SnapshotPart, StoreState, takeSnapshot } from '../state/index.ts';

interface Operation {
  readonly f?: Value;
  readonly key?: Value;
  readonly value?: Value;
  readonly expected?: Value;
}

/** Few enough that every run compacts, and that snapshots have both old keys and history. */
const KEPT_REVISIONS = 4;

export class SimulatedMachine implements StateMachine {
  protected state = new StoreState();

  apply(op: Value): Value {
    const { f, key: name, value = null, expected = null } = (op ?? {}) as Operation;
    if (f !== 'write' && f !== 'cas') return this.query(op);
    const key = JSON.stringify(name);
    const put = { key, value: JSON.stringify(value) };
    const compare =
      expected === null ? { key, target: CompareTarget.VERSION } : { key, target: CompareTarget.VALUE, value: JSON.stringify(expected) };
    const answer = this.state.apply(f === 'write' ? { put } : { txn: { compare: [compare], success: [{ request_put: put }] } });
    const { keys } = this.state;
    if (keys.revision % (2 * KEPT_REVISIONS) === 0) this.state.apply({ compact: { revision: keys.revision - KEPT_REVISIONS } });
    // A replica that was restored has swept another part than its peers.
    keys.sweep(1);
    return f === 'write' ? null : (answer as TxnResponse).succeeded === true;
  }

  query(op: Value): Value {
    const { kvs = [] } = this.state.range({ key: JSON.stringify((op as Operation | null)?.key ?? null) }) as RangeResponse;
    return JSON.parse(kvs[0]?.value ?? 'null') as Value;
  }

  snapshot(): Value {
    const snapshot = takeSnapshot(this.state);
    const parts: Value[] = [];
    for (let part = snapshot.next(); part !== null; part = snapshot.next()) {
      if (part.head) parts.push({ head: { revision: part.head.revision ?? 0, compacted: part.head.compacted ?? 0 } });
      for (const { key = '', value = '', create_revision = 0, mod_revision = 0, version = 0 } of part.versions ?? [])
        parts.push({ versions: [{ key, value, create_revision, mod_revision, version }] });
    }
    snapshot.close();
    return parts;
  }

  restore(snapshot: Value): void {
    this.state = new StoreState();
    for (const part of snapshot as readonly SnapshotPart[]) restorePart(this.state, part);
  }

  clone(): SimulatedMachine {
    const copy = new (this.constructor as typeof SimulatedMachine)();
    copy.restore(this.snapshot());
    return copy;
  }

  encode(writer: Writer): void {
    writer.value(this.snapshot());
  }
}
