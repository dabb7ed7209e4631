/**
 * How far replicas have read each other's changes. A cursor names a session, one run of a replica, and a number in that session.
 * A session that continues from saved records lists its ancestors: earlier sessions, each with the last number that it shares
 * with them. So a cursor survives a restart, but never points into changes that a restore from a backup has undone. PostgreSQL's
 * timelines work in the same way. A cursor that is dropped costs one whole state, never data.
 */
import type { Heard } from './messages.ts';

const MAX_ANCESTORS = 16;
const MAX_CURSORS = 100_000;
/** A greeting that is not addressed to one peer lists the cursors that were used last. */
const MAX_LISTED = 1000;

/** Sets an entry, makes it the newest, and drops the oldest beyond `max`. */
function setNewest(map: Map<string, number>, name: string, number: number, max: number): void {
  map.delete(name);
  map.set(name, number);
  if (map.size <= max) return;
  // A tenth at a time: finding the first key of a Map skips all deleted ones.
  for (const oldest of [...map.keys()].slice(0, Math.ceil(max / 10))) map.delete(oldest);
}

export class Cursors {
  /** Up to which number the changes of other sessions were received. */
  readonly heard = new Map<string, number>();
  /** Earlier sessions of this replica, oldest first, each with the last number that is still part of this history. */
  readonly ancestors = new Map<string, number>();

  setHeard(session: string, number: number): void {
    setNewest(this.heard, session, number, MAX_CURSORS);
  }

  setAncestor(session: string, number: number): void {
    setNewest(this.ancestors, session, number, MAX_ANCESTORS);
  }

  /** Records change `number`, which follows `base`. Returns whether the cursor moved. After a gap it stays, and the next greeting asks again. */
  advance(session: string, base: number, number: number): boolean {
    const heard = this.heard.get(session) ?? 0;
    // A change with base 0 needs nothing before it, so it also corrects a cursor that is too high.
    if (heard >= base) this.setHeard(session, base === 0 ? number : Math.max(heard, number));
    return (this.heard.get(session) ?? 0) !== heard;
  }

  /** Moves the cursors of a peer's ancestors to its current session. Returns the ancestors whose cursors are gone. */
  inherit(session: string, sessions: Heard): readonly string[] {
    const replaced: string[] = [];
    for (const [ancestor, last] of sessions) {
      const heard = this.heard.get(ancestor);
      if (ancestor === session || heard === undefined) continue;
      // If more was heard than this peer has, another copy may continue that history.
      if (heard <= last && this.heard.delete(ancestor)) replaced.push(ancestor);
      this.setHeard(session, Math.max(this.heard.get(session) ?? 0, Math.min(heard, last)));
    }
    return replaced;
  }

  /** Up to which number a peer with these cursors has our changes from earlier sessions. */
  sharedWith(heard: Heard): number {
    return Math.max(0, ...[...this.ancestors].map(([session, last]) => Math.min(last, heard.get(session) ?? 0)));
  }

  /** The content of a greeting. `peer` limits it to what concerns that peer. */
  greeting(peer?: { readonly name: string; readonly heard: Heard }): { readonly heard: Heard; readonly ancestors: Map<string, number> } {
    if (peer === undefined) return { heard: new Map([...this.heard].slice(-MAX_LISTED)), ancestors: new Map(this.ancestors) };
    return {
      heard: new Map([[peer.name, this.heard.get(peer.name) ?? 0]]),
      ancestors: new Map([...this.ancestors].filter(([session]) => peer.heard.has(session))),
    };
  }
}
