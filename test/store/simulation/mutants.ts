/** Faults that the store has had, or that a simpler design would have. Each is a change to the real source, made while it loads. */

export interface Mutant {
  readonly about: string;
  /** The invariant that must find it, and the seed at which the search begins. */
  readonly invariant: string;
  readonly seed: number;
  readonly edits: readonly (readonly [file: string, from: string, to: string])[];
}

const NO_COPY = ['member/folder.ts', 'await folder.#shutOutEarlierHolders();', ''] as const;
const STOP_RULE = 'if (own.id === other.id) return undefined;';
const REPLACE_RULE = 'return own.isBlank || descendsFrom(other, own.id)';

export const mutants: { readonly [name: string]: Mutant } = {
  'empty-first-member-founds': {
    about: 'the first machine founds a store whenever its folder is empty, and the others join it',
    invariant: 'one-cluster',
    seed: 103,
    edits: [
      [
        'server/start-up.ts',
        'const ticket = await ticketOf(folder);',
        `const ticket = await ticketOf(folder);
        const alone = { clusterId: String(Date.now()), tickets: [], peerUrls: [config.peerUrl], backup: '', revision: '0' };
        if (config.peerUrl === origin.peers[0] && !origin.restore) return await foundTogether(start, folder, alone, undefined);`,
      ],
    ],
  },
  'lock-checked-on-a-timer': {
    about: 'a process that thaws writes on until its next check of the lock',
    invariant: 'one-writer',
    seed: 927,
    edits: [NO_COPY, ['member/folder.ts', '(this.#lock?.isInPlace ?? true)', 'true']],
  },
  'lock-checked-before-writes': {
    about: 'the lock is checked around each write, but the new holder writes to the same file',
    invariant: 'one-writer',
    seed: 1973,
    edits: [NO_COPY],
  },
  'restore-grants-at-once': {
    about: 'a restored store grants a lock while a holder from before is unaborted',
    invariant: 'one-holder',
    seed: 728,
    edits: [['state/snapshot.ts', 'Math.max(MIN_LOCK_WAIT_SECONDS, state.longestLockSeconds)', '0']],
  },
  'restore-trusts-the-clock': {
    about: 'the revision of a restored store follows from the clock alone',
    invariant: 'rising-tokens',
    seed: 24,
    edits: [['server/restore.ts', '(wanted > floor ? wanted : floor + REVISION_STEP)', 'wanted']],
  },
  'restore-drops-history': {
    about: 'the revisions that a restore skips count as writes for --keep-revisions',
    invariant: 'history-stays',
    seed: 3,
    edits: [['state/keyspace.ts', 'revision -= before - after;', 'revision -= 0;']],
  },
  'any-machine-may-answer': {
    about: "an empty machine is counted twice, because the third one's name leads to it",
    invariant: 'one-cluster',
    seed: 38,
    edits: [['member/inquiry.ts', 'isSameAddress(answeredBy, peerUrl)', 'true']],
  },
  'restored-store-yields': {
    about: 'a restored store gives way to the store that it has replaced, because that has more members',
    invariant: 'one-cluster',
    seed: 21,
    edits: [
      [
        'member/ancestry.ts',
        STOP_RULE,
        `if (descendsFrom(other, own.id) && own.memberUrls.length > other.memberUrls.length) return undefined;
        if (descendsFrom(own, other.id) && other.isServing) return 'outnumbered';
        ${STOP_RULE}`,
      ],
      ['member/ancestry.ts', REPLACE_RULE, `${REPLACE_RULE} || descendsFrom(own, other.id)`],
    ],
  },
  'blank-majority-displaces-data': {
    about: 'a folder with data is set aside for a blank store that has a majority',
    invariant: 'folder-kept',
    seed: 107,
    edits: [
      [
        'member/ancestry.ts',
        STOP_RULE,
        `${STOP_RULE}
        if (own.isBlank || other.isBlank) return other.isServing && !own.isServing ? 'outnumbered' : undefined;`,
      ],
      ['member/ancestry.ts', REPLACE_RULE, `${REPLACE_RULE} || other.isBlank`],
    ],
  },
  'ancestor-forgets-its-successor': {
    about: 'a store that has met its successor serves again after a restart',
    invariant: 'one-cluster',
    seed: 14,
    edits: [['server/start-up.ts', 'await readSuspension(folder)', 'undefined']],
  },
  'replacement-in-two-requests': {
    about: 'a machine dies between removing its old member and adding a new member, and its volume then counts as removed on purpose',
    invariant: 'recovers',
    seed: 6659,
    edits: [
      ['server/newcomer.ts', ', replacementUrl: peerUrl', ''],
      ['server/newcomer.ts', 'if (removal.folder !== undefined) answer = removal;', ''],
    ],
  },
  'empty-majority-founds': {
    about: 'two empty machines of three found a store without the third',
    invariant: 'one-cluster',
    seed: 38,
    edits: [
      [
        'server/newcomer.ts',
        "if (tickets.includes('')) return undefined;",
        "if (tickets.every((ticket) => ticket === '')) return undefined;",
      ],
      ['server/newcomer.ts', '(answer as EmptyAnswer).revision', '(answer as EmptyAnswer).revision ?? 0'],
    ],
  },
};
