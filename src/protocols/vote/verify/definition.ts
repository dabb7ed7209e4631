/** The vote among services as one value: how it is simulated, explored and tested by mutants. */
import { protocolOf } from '../../../simulator/index.ts';
import { voteMutants } from './mutants/vote-mutants.ts';
import { type VoteClass, voteSubject } from './vote.ts';
import { defaultVoteSettings } from './vote-settings.ts';
import { voteWorld } from './vote-world.ts';

export const vote = protocolOf<{ readonly node: VoteClass }>({
  name: 'vote',
  defaultSettings: defaultVoteSettings,
  mutants: voteMutants,
  late: ['vote-forgotten-on-restart', 'one-answer-counts-twice', 'unproved-set', 'any-occasion-will-do'],
  subject: voteSubject,
  explore: {
    about: 'any service may be ready or not, the last third of the voters lie, clients ask the others the same',
    nodes: 4,
    world: (count, { node }) => voteWorld(count, node),
  },
});
