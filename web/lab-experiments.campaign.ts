import { expect, it } from 'vitest';
import { serversOf, stateAt } from '../src/verdicts/report/index.ts';
import { courseShelf } from './course/shelf.ts';
import { fragmentOf, openFragment } from './lab/model/sharing.ts';

/** What each server shows after the experiment. */
const shown: { readonly [protocol: string]: readonly string[] } = {
  paxos: ['x = 3', 'x = 3', 'x = 3', 'x = 3', 'x = 3'],
  tendermint: ['x = 1', 'x = 1', 'x = 1', 'x = 1'],
  'causal-broadcast': ['[1 1 1]', '[1 1 1]', '[1 1 1]'],
  cart: ['eggs ×1', 'eggs ×1', 'eggs ×1'],
  'crdt:cart-add-wins': ['eggs ×1, milk ×1', 'eggs ×1, milk ×1', 'eggs ×1, milk ×1'],
  'dinner-party': ['sushi', 'tacos', 'pizza', 'pizza', 'pizza'],
  'ben-or': ['chose 0', 'chose 0', 'down'],
  'deployment-vote': ['ready', 'ready', 'not ready', 'down'],
  'card-timers': ['down', '3 votes', 'card 1', 'card 2', 'card 3'],
  'highest-card': ['n5 wins', 'n5 wins', 'n5 wins', 'n5 wins', 'n5 wins'],
  'bank-branches': ['−$60', '−$60'],
  hallway: ['down', ...Array.from({ length: 7 }, () => 'the news')],
  'group-chat': ['Lunch?, Here, Where?', 'Lunch?, Here, Where?', 'Lunch?, Here, Where?'],
  'notice-board': ['Lunch?', 'Lunch?', 'no posts'],
  'like-counter': ['8', '4', '8'],
  'order-views': ['$10', '$20', '$10'],
  'load-balancers': ['down', '0 waiting', '3 waiting', '0 1 0', '0 1 0', '0 1 0'],
  'restaurant-vote': ['pizza', 'pizza', 'sushi', 'sushi', 'sushi'],
  failover: ['ada', 'ada', 'ada', 'ada', 'ada'],
  shop: ['-1 left', '0 left', '-1 left', '1 left', '1 left'],
  merging: ['A, B', 'A, B', 'A, B', 'A, B', 'A, B'],
  'price-feed': ['$1', '$1', '$1', '$1', '$100', '$100'],
  'raft-slow-links': ['x = 1', 'x = 1', 'x = 1', 'x = 1', 'x = 1'],
  'raft-false-values': ['x = 1', 'x = 1', 'x = 1', 'x = 9', 'x = 1'],
};

it('every hint of the playground has a button', async () => {
  for (const [name, { load }] of Object.entries(courseShelf)) expect((await load()).default.experiment, name).toBeDefined();
});

it.each(Object.entries(shown))('the button in the hint of %s leads to %j, in a run that a link can hold', async (name, values) => {
  const { protocol, scene } = await openFragment(courseShelf, name);
  const story = { ...scene.story, ...protocol.experiment?.change(scene.story) };
  const atUs = Number(protocol.experiment?.atMs) * 1000;
  const { recording } = (await openFragment(courseShelf, fragmentOf({ ...scene, story, atUs }))).run;
  const states = serversOf(recording).map((node) => stateAt(recording, node, atUs));
  expect(states.map((state) => (state?.down === true ? 'down' : state?.value))).toEqual(values);
});
