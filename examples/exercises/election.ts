/**
 * A leader election among three to five nodes. A node leads while `state.leader` is its own id. Messages take about 20 ms.
 *
 * A term may have only one leader, and a node may take the lead only with the consent of a majority of all nodes.
 * Within 4 s of the start or of the last fault, all nodes that reach a majority must name the same leader, and keep it.
 *
 * Grade it: npx lightcone simulate ./lightcone/election.ts
 */
import { electionExercise } from 'lightcone/exercises';

/** Add what you need, as plain data, and change it in place. A restart loses the state, and keeps only the last `node.save(saved)`. */
type State = { term: number; leader: number | null };
type Message = { type: 'heartbeat'; term: number };
type Saved = null;

export default electionExercise<State, Message, Saved>({
  start(node, _saved) {
    // A node has one timer, which fires once. `node.random(min, max)` gives a random number.
    node.setTimer(300);
    return { term: 0, leader: null };
  },

  onTimeout(node, state) {
    if (state.leader !== node.id) {
      // Start here: this node takes the lead without asking anybody.
      state.term++;
      state.leader = node.id;
    }
    for (const other of node.others) node.send(other, { type: 'heartbeat', term: state.term });
    node.setTimer(100);
  },

  onMessage(node, state, from, message) {
    state.term = message.term;
    state.leader = from;
    node.setTimer(300);
  },
});
