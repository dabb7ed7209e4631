/** Seeded random commands on a few keys, with every option of etcd's API and some requests that it refuses. */
import type { Random } from '../../../base/core/index.ts';
import type { Compare, DeleteRangeRequest, PutRequest, RangeRequest, RequestOp, TxnRequest } from '../messages/index.ts';
import type { Command } from './formats.ts';

/** At most twelve, because etcd's sort keeps the order of equal values only up to that length. */
const KEYS = ['\0', 'a', 'a\0', 'a/1', 'a/2', 'a\xff', 'b', 'b/\xe4', 'c', '\x80', '\xff\xff'];
const VALUES = ['', 'x', 'y', 'xy', '\0', '\xef\xbb\xbf', '\xff'];
const LEASES = [1n, 2n, 2n ** 63n - 1n, -7n];

export class RandomCommands {
  readonly #random: Random;
  /** The store's revision, around which revisions are drawn. */
  revision = 1;

  constructor(random: Random) {
    this.#random = random;
  }

  #rarely<T>(oneIn: number, value: T): T | undefined {
    return this.#random.below(oneIn) === 0 ? value : undefined;
  }

  #revision(): number {
    return this.#rarely(20, this.#random.pick([-1, -5, 0, 1])) ?? Math.max(1, this.revision + 1 - this.#random.below(12));
  }

  keyRange(): { key: string; range_end: string | undefined } {
    return { key: this.#rarely(80, '') ?? this.#random.pick(KEYS), range_end: this.#rarely(2, this.#random.pick([...KEYS, '\0', '\0'])) };
  }

  range(): RangeRequest {
    const random = this.#random;
    return {
      ...this.keyRange(),
      limit: this.#rarely(3, random.below(6) - 1),
      revision: this.#rarely(4, this.#revision()),
      sort_order: this.#rarely(3, random.below(3)),
      sort_target: this.#rarely(3, random.below(5)),
      serializable: this.#rarely(4, true),
      keys_only: this.#rarely(5, true),
      count_only: this.#rarely(8, true),
      min_mod_revision: this.#rarely(10, this.#revision()),
      max_mod_revision: this.#rarely(10, this.#revision()),
      min_create_revision: this.#rarely(10, this.#revision()),
      max_create_revision: this.#rarely(10, this.#revision()),
    };
  }

  lease(): bigint {
    return this.#random.pick(LEASES);
  }

  #put(): PutRequest {
    return {
      key: this.keyRange().key,
      value: this.#random.pick(VALUES),
      lease: this.#rarely(5, this.lease()),
      prev_kv: this.#rarely(2, true),
      ignore_value: this.#rarely(15, true),
      ignore_lease: this.#rarely(15, true),
    };
  }

  #delete(): DeleteRangeRequest {
    const { key, range_end } = this.keyRange();
    return { key, range_end: this.#rarely(3, range_end), prev_kv: this.#rarely(2, true) };
  }

  #compare(): Compare {
    const target = this.#random.below(5);
    const operands = [
      { version: this.#random.below(3) },
      { create_revision: this.#revision() },
      { mod_revision: this.#revision() },
      { value: this.#random.pick(VALUES) },
      { lease: this.#rarely(2, this.lease()) },
    ];
    return { ...this.keyRange(), target, result: this.#random.below(4), ...operands[this.#rarely(20, 0) ?? target] };
  }

  #operation(depth: number): RequestOp {
    const kind = this.#random.below(depth < 2 ? 7 : 6);
    if (kind < 3) return { request_put: this.#put() };
    if (kind < 5) return { request_range: this.range() };
    return kind === 5 ? { request_delete_range: this.#delete() } : { request_txn: this.#txn(depth + 1) };
  }

  #txn(depth: number): TxnRequest {
    const some = <T>(most: number, draw: () => T): T[] => Array.from({ length: this.#random.below(most + 1) }, draw);
    return {
      compare: some(2, () => this.#compare()),
      success: some(3, () => this.#operation(depth)),
      failure: some(2, () => this.#operation(depth)),
    };
  }

  command(): Command {
    const kind = this.#random.below(40);
    if (kind < 16) return { put: this.#put() };
    if (kind < 32) return { txn: this.#txn(0) };
    if (kind < 35) return { deleteRange: this.#delete() };
    if (kind < 36) return { compact: { revision: this.#revision() } };
    return kind < 39 ? { grant: { ID: this.lease(), TTL: 3600 } } : { revoke: { ID: this.lease() } };
  }
}
