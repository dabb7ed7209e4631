/**
 * Decides which of two stores stops when they meet (docs/decisions, "Two stores at the same addresses"). Stopping loses nothing, so
 * doubt is reason enough. Giving up a folder needs proof, which `mayReplace` asks for.
 */
import { schema } from '../../../base/core/index.ts';
import { isSameAddress } from './roster.ts';

export interface Restore {
  /** The id of the store whose backup was restored. Empty if the backup does not tell it. */
  readonly from: string;
  /** The revision at which the new store began. A later restore has a higher revision. */
  readonly revision: number;
}

export interface Ancestry {
  /** The restores that led to this store, oldest first. Null if they are unknown, as for a member of an earlier release. */
  readonly restores: readonly Restore[] | null;
  /** No key was ever written, and no backup restored. */
  readonly isBlank: boolean;
}

/** What a machine tells others about the store in its folder. Ids of stores are in hexadecimal. */
export interface StoreProfile extends Ancestry {
  readonly id: string;
  readonly memberUrls: readonly string[];
  /** The store has a leader, or needs no other member to elect a leader. */
  readonly isServing: boolean;
  /** When the store was founded, on the scale of the revisions of restores. Only the founders of `--peers` know it; otherwise 0. */
  readonly foundedAt: number;
  /** The stores that the operator has given up for this store. */
  readonly abandoned: readonly string[];
}

export const UNKNOWN_ANCESTRY: Ancestry = { restores: null, isBlank: false };

/** The profile of a store of which nothing else is known. */
export function bareProfile(id: string, memberUrls: readonly string[]): StoreProfile {
  return { ...UNKNOWN_ANCESTRY, id, memberUrls, isServing: false, foundedAt: 0, abandoned: [] };
}

const { uint, text, bool, list, optional, struct } = schema;
export const profileSchema = struct<StoreProfile>({
  id: text,
  memberUrls: list(text),
  isServing: bool,
  foundedAt: uint,
  abandoned: list(text),
  restores: optional(list(struct<Restore>({ from: text, revision: uint }))),
  isBlank: bool,
});

/** Each text follows the name of the other store. */
export const stopReasons = {
  abandoned: 'was started with an --abandon that gives it up',
  successor: 'was restored from its backup, and has replaced it',
  'later-restore': 'was restored later, and may have replaced it',
  blank: 'has members at the same addresses, while this store has no data',
  outnumbered: 'runs with more members at the same addresses',
} as const;
export type StopReason = keyof typeof stopReasons;

const ancestorsOf = ({ restores }: Ancestry): string[] => (restores ?? []).map(({ from }) => from);
const restoredAt = ({ restores }: Ancestry): number => restores?.at(-1)?.revision ?? 0;
const isRestoredAfter = (store: StoreProfile, other: StoreProfile): boolean => restoredAt(store) > (restoredAt(other) || other.foundedAt);

export const descendsFrom = (store: Ancestry, id: string): boolean => id !== '' && ancestorsOf(store).includes(id);

export const includesAddress = (urls: readonly string[], url: string): boolean => urls.some((other) => isSameAddress(other, url));

function mayBeRelated(own: StoreProfile, other: StoreProfile): boolean {
  const ancestors = [...ancestorsOf(own), ...ancestorsOf(other)];
  return (
    own.restores === null || other.restores === null || ancestors.includes('') || ancestorsOf(own).some((id) => descendsFrom(other, id))
  );
}

/** Why `own` must stop serving now that it has met `other`. Two stores stop each other only if each has abandoned the other. */
export function findStopReason(own: StoreProfile, other: StoreProfile): StopReason | undefined {
  if (own.id === other.id) return undefined;
  if (other.abandoned.includes(own.id)) return 'abandoned';
  if (own.abandoned.includes(other.id) || descendsFrom(own, other.id)) return undefined;
  if (descendsFrom(other, own.id)) return 'successor';
  if (other.isBlank && !own.isBlank) return undefined;
  const sharesAddress = own.memberUrls.some((url) => includesAddress(other.memberUrls, url));
  // A member without a leader may only seem blank, because it is behind.
  if (own.isBlank && sharesAddress && (own.isServing ? !other.isBlank : other.isServing)) return 'blank';
  if (!other.isServing) return undefined;
  if (isRestoredAfter(own, other)) return undefined;
  if (isRestoredAfter(other, own) && (sharesAddress || mayBeRelated(own, other))) return 'later-restore';
  return sharesAddress && own.memberUrls.length < other.memberUrls.length ? 'outnumbered' : undefined;
}

/** Whether a folder of store `own` may be set aside without the operator's word, so that its machine can join another store. */
export function mayReplace(own: StoreProfile, other: StoreProfile): boolean {
  return own.isBlank || descendsFrom(other, own.id);
}

export function adviseOnConflict(firstId: string, secondId: string): string {
  const choices = `--abandon ${firstId} to go on with store ${secondId}, or with --abandon ${secondId} to go on with store ${firstId}`;
  return `start every machine with its own volume, or else with ${choices}`;
}
