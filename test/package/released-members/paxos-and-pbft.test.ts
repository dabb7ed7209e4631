/** Subclasses of Paxos, PBFT and the Byzantine clients that were written against release 832b9c7. */
import { describe, expect, it } from 'vitest';
import { type Node, type NodeId, type Reply, type Request, Writer } from '../../../src/api/core.ts';
import { equalAnswers, QuorumClient } from '../../../src/api/ordering.ts';
import { defaultPaxosConfig, Paxos, type PaxosEffects } from '../../../src/api/protocols/paxos.ts';
import { enoughReplies, Pbft, PbftClient, type PbftClientConfig } from '../../../src/api/protocols/pbft.ts';
import { drawPlan, paxosSubject, pbftSubject, simulate } from '../../../src/api/simulator.ts';
import { EffectLog } from '../../../src/base/ordering/testing.ts';

describe('Paxos', () => {
  function start<P extends Paxos>(node: P): P {
    node.step({ kind: 'start', now: 0, records: [] }, new EffectLog() as unknown as PaxosEffects);
    return node;
  }
  const create = (): Paxos => new Paxos(1, [1, 2, 3], defaultPaxosConfig);

  function bytesOf(node: Paxos): string {
    const writer = new Writer();
    node.encode(writer);
    return writer.bytes.subarray(0, writer.length).join();
  }

  const reads = [{ from: 9, session: 5, id: 1, node: 1, index: 0 }];

  it.each([
    ['unconfirmed', reads],
    ['earlyReads', reads],
    ['confirmedReads', 3],
    ['sentReads', 3],
    ['inviting', [2]],
  ])('an assignment to %s changes the state of the node and of its clone', (name, value) => {
    const node = start(create());
    const before = bytesOf(node);
    Reflect.set(node, name, value);
    expect(Reflect.get(node, name)).toEqual(value);
    expect(bytesOf(node)).not.toBe(before);
    expect(bytesOf(node.clone())).toBe(bytesOf(node));
  });

  it('a subclass sees the reads of a running node in the former fields', () => {
    let confirmed = 0;
    class Watches extends Paxos {
      protected override readContext(): number {
        confirmed = Math.max(confirmed, this.confirmedReads);
        return this.unconfirmed.length === 0 ? 0 : this.confirmedReads + this.unconfirmed.length;
      }
    }
    const plan = drawPlan(paxosSubject(), 1, { nodes: 3, faults: [], settings: { readMode: 'index' } });
    const hashOf = (paxos: typeof Paxos): string => simulate(paxosSubject({ paxos }), plan, { maxSteps: 3000 }).hash;
    expect(hashOf(Watches)).toBe(hashOf(Paxos));
    expect(confirmed).toBeGreaterThan(0);
  });

  it('a change of inviting in place does not reach a clone', () => {
    class Invites extends Paxos {
      add(id: NodeId): number {
        return this.inviting.push(id);
      }
    }
    const node = start(new Invites(1, [1, 2, 3], defaultPaxosConfig));
    const copy = node.clone() as Invites;
    expect([node.add(2), node.add(3), copy.add(2)]).toEqual([1, 2, 1]);
  });

  it.each([
    ['earlyReads', 'Paxos declares the field earlyReads, which is now kept in reads'],
    ['configurations', 'configurations of Paxos is no longer an array: use its methods add, restart and at'],
  ])('a node that redeclares %s is refused when it starts', (name, message) => {
    expect(() => start(Object.defineProperty(create(), name, { value: [] }))).toThrow(message);
  });
});

it('PBFT runs with received requests that lack givenUp', () => {
  let replaced = 0;
  class Forgets extends Pbft {
    override step(...args: Parameters<Pbft['step']>): void {
      super.step(...args);
      for (const [client, { request, ticks, proposedIn }] of this.received) {
        this.received.set(client, { request, ticks, proposedIn });
        replaced++;
      }
      this.encode(new Writer());
    }
  }
  const subject = pbftSubject({ pbft: Forgets });
  const result = simulate(subject, drawPlan(subject, 1, { nodes: 4, faults: [], liars: 0 }), { maxSteps: 1500 });
  expect(result.violation).toBeNull();
  expect(Math.min(replaced, result.acknowledged)).toBeGreaterThan(0);
});

type Client = Node<never, never, never>;
const servers = [1, 2, 3, 4];
const times = { servers, attemptUs: 100, giveUpUs: 1000, incarnation: 1 };

/** Asks for a write, and lets servers 1, 2, ... answer with `values`. */
function converse(client: Client, values: readonly number[]): { asked: unknown[]; replies: unknown[] } {
  const out = new EffectLog();
  const effects = (name: string): unknown[][] => out.log.filter(([kind]) => kind === name);
  client.step({ kind: 'start', now: 0, records: [] }, out);
  client.step({ kind: 'request', now: 0, from: 0, request: { id: 7, session: 0, op: 'x', mode: 'write' } }, out);
  for (const [, token] of effects('sign')) client.step({ kind: 'signed', now: 0, token: token as number, signature: 's' }, out);
  for (const [i, value] of values.entries()) {
    const { id, session } = (effects('request').at(-1) as unknown[])[2] as Request;
    client.step({ kind: 'reply', now: 0, from: i + 1, port: '', reply: { id, session, outcome: 'ok', value, revision: 1 } }, out);
  }
  return { asked: effects('request').map(([, to]) => to), replies: effects('reply').map(([, , reply]) => (reply as Reply).value) };
}

describe('PbftClient', () => {
  const config: PbftClientConfig = { ...times, authentication: 'signature', readOnly: false };

  class Trusting extends PbftClient {
    needed = 1;
    protected override repliesNeeded(): number {
      return this.needed;
    }
  }

  it('without overrides asks the primary and needs two equal replies', () => {
    expect(converse(new PbftClient(9, config), [5, 6])).toEqual({ asked: [1], replies: [] });
    expect(converse(new PbftClient(9, config), [5, 5]).replies).toEqual([5]);
  });

  it('obeys an override of repliesNeeded', () => {
    expect(converse(new Trusting(9, config), [5]).replies).toEqual([5]);
  });

  it('obeys an override of isSameReply', () => {
    class Careless extends PbftClient {
      protected override isSameReply(): boolean {
        return true;
      }
    }
    expect(converse(new Careless(9, config), [5, 6]).replies).toEqual([6]);
  });

  it('obeys an override of asksAll', () => {
    class Broadcasts extends PbftClient {
      protected override asksAll(): boolean {
        return true;
      }
    }
    expect(converse(new Broadcasts(9, config), []).asked).toEqual(servers);
  });

  it('a clone calls its own override, not that of its original', () => {
    const copy = new Trusting(9, config).clone();
    copy.needed = 2;
    expect(converse(copy, [5]).replies).toEqual([]);
  });

  it('refuses an override together with a rule', () => {
    expect(() => new Trusting(9, config, enoughReplies(9, config))).toThrow(
      'a client that is given a rule cannot override repliesNeeded: pass it to `enoughReplies` as a decision',
    );
  });
});

describe('QuorumClient', () => {
  const config = { ...times, believe: 2, content: null };

  class Trusting extends QuorumClient {
    trusts = true;
    protected override believed(answers: ReadonlyMap<NodeId, Reply>): Reply | null {
      return this.trusts ? ([...answers.values()][0] ?? null) : super.believed(answers);
    }
  }

  // The first answer that is believed opens the session, and the second answers the write.
  it('obeys an override of believed', () => {
    expect(converse(new QuorumClient(9, config), [42, 5]).replies).toEqual([]);
    expect(converse(new Trusting(9, config), [42, 5]).replies).toEqual([5]);
  });

  it('a clone calls its own override, and super.believed needs equal answers', () => {
    const copy = new Trusting(9, config).clone();
    copy.trusts = false;
    expect(converse(copy, [42, 42, 5, 5]).replies).toEqual([5]);
  });

  it('refuses an override together with a rule', () => {
    expect(() => new Trusting(9, config, equalAnswers(9, config))).toThrow('a client that is given a rule cannot override believed');
  });
});
