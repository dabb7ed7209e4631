import assert from 'node:assert/strict';

/** Each acknowledged operation has left its id in `ids`. One that was not acknowledged may have done so too. */
export function assertStored(history, ids) {
  const stored = new Set(ids.map(Number));
  const lost = history.filter(({ ok, id }) => ok && !stored.has(id)).map(({ id }) => id);
  assert.deepEqual(lost, [], 'acknowledged writes are missing');
}
