/** What the views of all members without data have in common. */
import type { Answer, Membership } from '../polling/view.ts';

type DatalessFields = Pick<Answer, 'role' | 'membership' | 'epoch' | 'position' | 'heldBack' | 'receives'>;

/** The fields of a member that holds no data, such as an arbiter or a Sentinel. It has no log, and never leads. */
export function datalessFields(membership: Membership): DatalessFields {
  return { role: 'standby', membership, epoch: null, position: 0, heldBack: null, receives: true };
}
