/**
 * One of four nodes that vote on a value over HTTP. A value wins with three votes; otherwise the decision is 'abort'.
 * With `--naive` a node counts the votes as it received them. Otherwise the nodes first tell each other what they received, and
 * take the majority of these reports for each vote: OM(1) of Lamport, Shostak and Pease, "The Byzantine Generals Problem".
 */
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const isNaive = process.argv.includes('--naive');
let [self, nodes, isLying] = ['', [], false];
/** The messages of each instance of the vote. `voter` is the node whose vote `from` reports. */
const inboxes = new Map();

const heard = (instance, from, voter) => inboxes.get(instance)?.find((each) => each.from === from && each.voter === voter)?.value;

function majorityOf(values) {
  return values.find((value) => values.filter((other) => other === value).length * 2 > values.length) ?? 'abort';
}

/** A liar tells only its first peer the truth. */
async function broadcast(instance, voter, value) {
  const firstPeer = nodes.find((node) => node !== self);
  const lie = value === 'abort' ? instance : 'abort';
  const send = async (node) => {
    const message = { instance, from: self, voter, value: isLying && node !== firstPeer ? lie : value };
    await (await fetch(`${node}/message`, { method: 'POST', body: JSON.stringify(message) })).text();
  };
  await Promise.all(nodes.map(send));
}

function voteOf(instance, voter) {
  if (isNaive || voter === self) return heard(instance, voter, voter);
  const reporters = nodes.filter((node) => node !== self);
  return majorityOf(reporters.map((reporter) => heard(instance, reporter, voter)));
}

const handlers = {
  '/join'(request) {
    ({ self, nodes } = request);
  },
  '/behavior'(request) {
    isLying = request.isLying;
  },
  '/message'({ instance, ...message }) {
    inboxes.set(instance, [...(inboxes.get(instance) ?? []), message]);
  },
  '/vote': ({ instance, value }) => broadcast(instance, self, value),
  async '/relay'({ instance }) {
    if (isNaive) return;
    for (const voter of nodes) if (voter !== self) await broadcast(instance, voter, heard(instance, voter, voter));
  },
  '/decide': ({ instance }) => ({ decision: majorityOf(nodes.map((voter) => voteOf(instance, voter))), inbox: inboxes.get(instance) }),
};

const server = createServer(async (request, response) => {
  try {
    response.end(JSON.stringify((await handlers[request.url](await json(request))) ?? null));
  } catch (error) {
    response.writeHead(500).end(String(error));
  }
});
// An idle connection stays open, so that no request meets one that is being closed.
server.keepAliveTimeout = 0;
server.listen(0, '127.0.0.1', () => console.log(`http://127.0.0.1:${server.address().port}`));
// The pipe closes when the parent ends, even after `kill -9`.
process.stdin.on('end', () => process.exit()).resume();
// Ctrl-C reaches all processes of a terminal. The node stays up, so that the test can still restore it.
process.on('SIGINT', () => undefined);
