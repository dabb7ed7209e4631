import { expect, it } from 'vitest';
import type { Answer, View } from '../polling/view.ts';
import { etcdWords } from '../systems/etcd/words.ts';
import { findTruth } from './one-truth.ts';

const primary = (node: string, epoch: number, more: Partial<Answer> = {}): Answer => ({
  node,
  epoch,
  role: 'primary',
  cluster: '7',
  instance: node,
  position: 100,
  heldBack: null,
  receives: true,
  ...more,
});
const standby = (node: string, epoch: number | null, more: Partial<Answer> = {}): Answer => ({
  ...primary(node, 0, more),
  epoch,
  role: 'standby',
});
const silent = (node: string): View => ({ node, silence: 'did not answer in time' });

it.each<[string, readonly View[], string, string]>([
  ['one primary', [primary('a', 1)], 'one-truth', 'One truth: a (timeline 1) is the primary.'],
  [
    'a primary and its standbys',
    [standby('a', 2), primary('b', 2), standby('c', null)],
    'one-truth',
    'One truth: b (timeline 2) is the primary; 2 standbys agree.',
  ],
  [
    'a standby without a connection',
    [primary('a', 1), standby('b', null, { receives: false }), standby('c', 1)],
    'replica-detached',
    'Not replicating: a (timeline 1) is the primary, but b follows nobody.',
  ],
  [
    'one server with two addresses, such as a virtual one',
    [primary('a', 1), primary('vip', 1, { instance: 'a' })],
    'one-truth',
    'One truth: a (timeline 1) is the primary.',
  ],
  [
    'an old primary that still takes writes',
    [primary('a', 1), primary('b', 2), silent('c')],
    'split-brain',
    'Split brain: a (timeline 1) and b (timeline 2) take writes as primary of one cluster.',
  ],
  [
    'a copy that was started as a primary: two of one timeline',
    [primary('a', 1), primary('b', 1), primary('x', 1, { cluster: '8' })],
    'split-brain',
    'Split brain: a (timeline 1) and b (timeline 1) take writes as primary of one cluster.',
  ],
  [
    'an old primary that acknowledges nothing',
    [primary('a', 1, { heldBack: 'no-synchronous-standby' }), primary('b', 2)],
    'fail-over',
    'Failover under way: b (timeline 2) is the newest primary; a still claims to be the primary of timeline 1, but waits for a synchronous standby that is not there.',
  ],
  [
    'a new primary that takes no writes yet',
    [primary('a', 1), primary('b', 2, { heldBack: 'read-only' })],
    'fail-over',
    'Failover under way: b (timeline 2) is the newest primary, but is set to read-only; a still claims to be the primary of timeline 1, and takes writes.',
  ],
  [
    'a server that may be a second primary',
    [primary('a', 1), silent('b')],
    'silence',
    'Not known: b did not answer in time; of the others, a (timeline 1) is the primary.',
  ],
  ['nobody', [silent('a')], 'cannot-write', 'Cannot write: no primary answers; a did not answer in time.'],
  [
    'standbys only',
    [standby('a', 1, { receives: false }), standby('b', 1, { receives: false })],
    'no-primary',
    'Nobody leads: every server is a standby.',
  ],
  [
    'standbys of a primary that is not named',
    [standby('a', 1), standby('b', 1)],
    'no-primary',
    'Nobody leads: every server is a standby, and a and b follow a server that was not asked: name it, too.',
  ],
  [
    'a standby that stayed with the old primary',
    [primary('a', 2), standby('b', 1)],
    'disagreement',
    'No agreement: a (timeline 2) is the primary, but b (timeline 1) did not follow it there.',
  ],
  [
    'servers that do not belong together',
    [primary('a', 1), primary('b', 1, { cluster: '8' })],
    'several-clusters',
    'These are servers of different clusters, by their identifiers: a (7) and b (8). Watch one cluster at a time.',
  ],
])('%s', (_case, views, state, sentence) => {
  expect(findTruth(views)).toMatchObject({ state, sentence });
});

it('names things as the system does', () => {
  const views = [primary('a', 4, { heldBack: 'deposed' }), primary('b', 5), standby('c', 5)];
  expect(findTruth(views, etcdWords).sentence).toBe(
    'Failover under way: b (term 5) is the newest leader; a still claims to be the leader of term 4, but has lost its majority.',
  );
  expect(findTruth(views.slice(1), etcdWords).sentence).toBe('One truth: b (term 5) is the leader; 1 follower agrees.');
});
