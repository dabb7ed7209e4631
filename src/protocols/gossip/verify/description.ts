/** How pictures show replicas that gossip about key 0. Each value has a colour. */
import type { Value } from '../../../base/core/index.ts';
import type { Subject } from '../../../simulator/index.ts';
import { shortValue } from '../../../verdicts/report/index.ts';
import { newestWrite, type Spreading, type SpreadingMessage } from '../index.ts';

const valueIn = (state: Value | undefined): Value => (state === undefined || state === null ? null : newestWrite.read(state));
const hueOf = (value: Value): number => (typeof value === 'number' ? value : 0);

export const spreadingDescription: Pick<Subject, 'describe' | 'describeMessage'> = {
  describe(node) {
    const replica = node as unknown as Spreading;
    const value = valueIn(replica.stateOf('0'));
    const [text, epoch] = [shortValue(value, 8), hueOf(value)];
    const entries = value === null ? [] : [{ id: text, text, epoch, settled: true }];
    const belief = value === null ? 'has heard of no value' : `believes that x = ${text}`;
    return { role: replica.isTelling ? 'spreading' : 'quiet', value: `x = ${text}`, epoch, entries, belief, timer: 'exchange' };
  },
  describeMessage(given) {
    const message = given as SpreadingMessage;
    if (message.type === 'digests') return { type: message.type, routine: true };
    return { type: message.type, epoch: hueOf(valueIn(message.entries[0]?.state)), answer: message.type === 'entries' };
  },
};
