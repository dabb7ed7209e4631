/** The tags of a member: their size limit, and the field `offers`, which the application and `Discovery` must not take from each other. */
import { copyValue, encodeValue, LightconeError, type Value } from '../../base/core/index.ts';

/** The tags of all members travel in one message. */
const MOST_TAG_BYTES = 2000;

/** Returns a copy, which later changes of `tags` leave alone. @throws LC_VALUE, LC_USAGE */
export function checkedTags(tags: Value): Value {
  // Checked at the depth that they have in a request.
  const { tags: copy = copyValue(tags, 'tags') } = copyValue({ tags }, 'member') as { readonly tags?: Value };
  const bytes = encodeValue(copy).length;
  if (bytes <= MOST_TAG_BYTES) return copy;
  throw new LightconeError('LC_USAGE', `the tags have ${bytes} bytes: keep them within ${MOST_TAG_BYTES}, and put more into a map`, {
    bytes,
  });
}

export type Offers = { readonly [service: string]: string };

export interface MemberOffers {
  /** All services of the member, healthy or not. The tags keep room for them. */
  readonly all: Offers;
  readonly announced: Offers;
}

/** By member. */
export const offersOf = new WeakMap<object, MemberOffers>();

/** Returns `tags` with the announced offers of the member. @throws LC_USAGE if all its offers would not fit */
export function withOffers(member: object, tags: Value, offers = offersOf.get(member)): Value {
  if (offers === undefined) return tags;
  if (typeof tags !== 'object' || Array.isArray(tags) || tags instanceof Uint8Array)
    throw new LightconeError('LC_USAGE', 'the tags of a member that offers services hold its offers: make them an object', {});
  checkedTags({ ...(tags as object | null), offers: { ...offers.announced, ...offers.all } });
  return checkedTags({ ...(tags as object | null), offers: offers.announced });
}
