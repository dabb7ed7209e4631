/** Connects the pure state machine to a member: it decodes commands, encodes snapshots, and frees compacted memory between them. */
import { setImmediate } from '../../../base/node/real-time.ts';
import { decode, encode } from '../etcd/index.ts';
import type { Ancestry, MemberMachine } from '../member/index.ts';
import { type Answer, Command, restorePart, SnapshotPart, StoreState, takeSnapshot } from '../state/index.ts';

/** About five milliseconds. */
const SWEEP_STEPS = 5000;

function mayWriteKey(command: Uint8Array): boolean {
  const { put, txn } = decode(Command, command);
  return put !== undefined || txn !== undefined;
}

export class StoreMachine implements MemberMachine<Answer> {
  state = new StoreState();
  /** Snapshots and backups name this store, so that a restore knows its ancestor. */
  storeId: bigint | undefined;
  /** Called soon after commands were applied, and before the history that they compacted is freed. */
  onChange: () => void = () => {};
  /** Called when a snapshot has replaced `state`. */
  onReplace: () => void = () => {};
  #isScheduled = false;
  #afterSweep: (() => void)[] = [];

  /** The heap of a version is larger than its bytes in a snapshot. The error only makes snapshots rarer. */
  get sizeBytes(): number {
    return this.state.sizeBytes;
  }

  apply(command: Uint8Array): Answer {
    this.#schedule();
    return this.state.apply(decode(Command, command));
  }

  ancestry(unapplied: Iterable<Uint8Array>): Ancestry {
    const { gaps, revision } = this.state.keys;
    const restores = gaps.map(({ storeId, before }) => ({ from: storeId === 0n ? '' : storeId.toString(16), revision: before }));
    return { restores, isBlank: revision === 1 && ![...unapplied].some(mayWriteKey) };
  }

  snapshot(): ReturnType<MemberMachine<Answer>['snapshot']> {
    const snapshot = takeSnapshot(this.state, this.storeId);
    return {
      next() {
        const part = snapshot.next();
        return part && encode(SnapshotPart, part);
      },
      close: () => {
        snapshot.close();
        this.#schedule();
      },
    };
  }

  restore(): ReturnType<MemberMachine<Answer>['restore']> {
    const state = new StoreState();
    return {
      add: (slice) => restorePart(state, decode(SnapshotPart, slice)),
      finish: () => {
        this.state = state;
        this.onReplace();
        this.#schedule();
      },
    };
  }

  /** Calls `done` when everything that can be freed now is freed. */
  sweep(done: () => void = () => {}): void {
    this.#afterSweep.push(done);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      this.onChange();
      if (this.state.keys.sweep(SWEEP_STEPS)) this.#schedule();
      else if (this.#afterSweep.length > 0) for (const done of this.#afterSweep.splice(0)) done();
    });
  }
}
