/** The step that saves an etcd loser: a snapshot, and the keys in which it differs from the winner. */
import { isUtf8 } from 'node:buffer';
import { object } from '../../watch/index.ts';
import { merged } from '../merge.ts';
import type { FileWriter } from '../saved-files.ts';
import { Redo, ServerError, type Step, type StepContext } from '../step.ts';
import { Tally } from '../tally.ts';
import { leasesKeyOf } from './clients.ts';
import { adoptCopy, copySide, isCopied } from './copy.ts';
import { refusesWrites } from './fence.ts';
import { type Listed, LONG_MS, listOf, type Member, TOO_LARGE } from './member.ts';
import { Revisions, type SavedKey, type Version } from './revisions.ts';

const PAGE_BYTES = 4 << 20;
const [FIRST_PAGE, LARGEST_PAGE] = [32, 20_000];

/** Keys and values are in base64. */
export interface Entry {
  readonly key: string;
  readonly value?: string;
  readonly create_revision: string;
  readonly mod_revision: string;
  readonly lease?: string;
}

/** All keys at one revision, in ascending order. A row is the key in hexadecimal, and the entry as JSON. */
async function* entriesOf(member: Member): AsyncGenerator<readonly (readonly string[])[]> {
  const zero = Buffer.alloc(1);
  let [from, limit, revision]: [Buffer, number, unknown] = [zero, FIRST_PAGE, 0];
  for (let hasMore = true; hasMore; ) {
    const range = { key: from.toString('base64'), range_end: zero.toString('base64'), limit, revision, serializable: true };
    const page = await member.call('kv/range', range, LONG_MS).catch((error: unknown) => {
      if (error instanceof ServerError && error.reason === TOO_LARGE && limit > 1) return null;
      throw error;
    });
    if (page === null) {
      limit = Math.ceil(limit / 8);
      continue;
    }
    const rows = listOf<Entry>(page.kvs).map((entry) => [Buffer.from(entry.key, 'base64').toString('hex'), JSON.stringify(entry)]);
    const bytes = rows.reduce((sum, [, json = '']) => sum + json.length, 1);
    yield rows;
    revision ||= object(page.header).revision;
    from = Buffer.from(`${rows.at(-1)?.[0]}00`, 'hex');
    limit = Math.max(1, Math.min(LARGEST_PAGE, 4 * limit, Math.floor((limit * PAGE_BYTES) / bytes)));
    hasMore = page.more === true;
  }
}

/** What the loser did to a key, and its conflict. Null: nothing. `fork` is the last shared revision, if that is known. */
export function differenceOf(
  own: Entry | null,
  other: Entry | null,
  fork: number | null,
): readonly [kind: string, conflict: string | null] | null {
  const isEqual = own?.value === other?.value && own?.lease === other?.lease && (own === null) === (other === null);
  if (fork === null) return isEqual ? null : ['undecided', 'the sides differ, and it is not known which of them changed'];
  const isAfter = (revision: string | undefined): boolean => Number(revision ?? 0) > fork;
  if (own === null)
    return isAfter(other?.create_revision) ? null : ['deleted', isAfter(other?.mod_revision) ? 'the winner updated this key' : null];
  if (!isAfter(own.mod_revision)) return isEqual || other === null || isAfter(other.mod_revision) ? null : differenceOf(own, other, null);
  const kind = isAfter(own.create_revision) && (other === null || isAfter(other.create_revision)) ? 'inserted' : 'updated';
  if (other === null) return [kind, kind === 'updated' ? 'the winner deleted this key' : null];
  return [kind, isAfter(other.mod_revision) ? 'both sides wrote this key' : null];
}

function shown(text = ''): string | { readonly base64: string } {
  const bytes = Buffer.from(text, 'base64');
  return isUtf8(bytes) ? bytes.toString() : { base64: text };
}

const versionOf = (entry: Entry | null): Version | null =>
  entry && { value: shown(entry.value), revision: entry.mod_revision, lease: entry.lease ?? null };

async function writeKeys(
  context: StepContext,
  [loser, winner]: readonly [Member, Member],
  fork: number | null,
  file: FileWriter,
): Promise<readonly [Tally, Revisions]> {
  const [tally, revisions] = [new Tally(), new Revisions()];
  let count = 0;
  const leases = new Set<string>();
  for await (const pairs of merged(entriesOf(loser), entriesOf(winner))) {
    count += pairs.length;
    context.progress(`comparing the keys of ${loser.node}: ${count.toLocaleString('en')}`);
    for (const pair of pairs) {
      const [own = null, other = null] = pair.map((row) => row && (JSON.parse(row[1] as string) as Entry));
      const [change, conflict = null] = differenceOf(own, other, fork) ?? [];
      if (change === undefined) continue;
      if (own?.lease !== undefined) leases.add(own.lease);
      const key = (own ?? other)?.key ?? '';
      const saved: SavedKey = { key: shown(key), change, conflict, loser: versionOf(own), winner: versionOf(other) };
      file.write(`${JSON.stringify(saved)}\n`);
      revisions.add(saved);
      tally.count('keys', change, conflict, () => Buffer.from(key, 'base64').toString());
    }
  }
  const alive = leases.size === 0 ? [] : listOf<{ readonly ID: string }>((await winner.call('lease/leases', {}, LONG_MS)).leases);
  context.remember(
    leasesKeyOf(loser),
    alive.map(({ ID }) => ID).filter((ID) => leases.has(ID)),
  );
  return [tally, revisions];
}

/** Throws Redo if the loser has taken a write since it was saved, or could. */
export async function checkUnchanged(context: StepContext, loser: Member): Promise<void> {
  if ((await refusesWrites(loser)) !== true) throw new Redo(`fence ${loser.node}`, `${loser.node} is no longer fenced`);
  if ((await loser.header()).revision !== context.recall(`save of ${loser.node}`))
    throw new Redo(`save ${loser.node}`, `${loser.node} has taken writes since it was saved`);
}

export interface Saving {
  /** The head first. */
  readonly side: readonly [Member, ...Member[]];
  readonly winner: Member;
  /** The last shared revision, if that is known. */
  readonly fork: number | null;
  readonly hasCopy: boolean;
  hasStopped(): Promise<boolean>;
}

async function save(context: StepContext, { side, winner, fork, hasCopy, hasStopped }: Saving): Promise<void> {
  const [loser] = side;
  // Once a loser was stopped for its removal, its address is silent or belongs to the member that replaces it.
  const isReplaced = async (): Promise<boolean> => (await loser.header()).id !== context.recall<Listed>(`member ${loser.node}`)?.ID;
  if (context.recall(`removal of ${loser.node}`) !== undefined && ((await hasStopped()) || (await isReplaced())))
    return hasCopy || isCopied(context, loser) ? undefined : await adoptCopy(context, loser);
  if ((await refusesWrites(loser)) !== true) throw new Redo(`fence ${loser.node}`, `${loser.node} is no longer fenced`);
  // A member of the same log has then applied as much as the loser.
  await winner.call('kv/range', { key: 'AA==' });
  const { revision } = await loser.header();
  const folder = context.folderToSave(loser.node);
  const keys = `${folder}/keys.jsonl`;
  const snapshots = hasCopy ? [] : await copySide(context, side, folder, revision);
  const [tally, revisions] = await context.files.write(keys, (file) => writeKeys(context, [loser, winner], fork, file));
  await revisions.count(context.files.path(keys), tally);
  context.remember(`save of ${loser.node}`, revision);
  const files = [
    { path: keys, use: 'every key that differs, with both values; put back those that you want with etcdctl' },
    ...snapshots.map((path) => ({
      path,
      use: 'all its data, with history, users and leases; `lightcone recover open` serves them read-only',
    })),
  ];
  context.reportSaved({ node: loser.node, ...tally.summary, gaps: [], files });
}

export const saveStep = (saving: Saving): Step => ({
  id: `save ${saving.side[0].node}`,
  title: `Save ${saving.hasCopy ? '' : 'a verified snapshot and '}the keys in which ${saving.side[0].node} differs from ${saving.winner.node}`,
  undo: 'unneeded',
  run: (context) => save(context, saving),
});
