/** A subclass that was written against 832b9c7 may have members with names that its base class uses today. */
import { expect, it } from 'vitest';
import { Paxos } from '../../../src/api/protocols/paxos.ts';
import { Raft } from '../../../src/api/protocols/raft.ts';
import type { RunFacts } from '../../../src/api/runner.ts';
import { drawPlan, paxosSubject, raftSubject, type Subject, simulate } from '../../../src/api/simulator.ts';

const run = (subject: Subject) => simulate(subject, drawPlan(subject, 1, { nodes: 3 }), { maxSteps: 2000 });

it("a subclass's own methods do not replace internal ones of Raft", () => {
  class Helper extends Raft {
    reset() {}
    start() {}
    write() {}
  }
  expect(run(raftSubject({ raft: Helper })).hash).toBe(run(raftSubject()).hash);
});

it.each([
  ['raft', 'reads'],
  ['raft', 'outbox'],
  ['paxos', 'reads'],
])('a subclass of %s with a field %s of its own is refused with the reason', (protocol, field) => {
  class CountingRaft extends Raft {
    constructor(...args: ConstructorParameters<typeof Raft>) {
      super(...args);
      Reflect.set(this, field, 0);
    }
  }
  class CountingPaxos extends Paxos {
    constructor(...args: ConstructorParameters<typeof Paxos>) {
      super(...args);
      Reflect.set(this, field, 0);
    }
  }
  const subject = protocol === 'raft' ? raftSubject({ raft: CountingRaft }) : paxosSubject({ paxos: CountingPaxos });
  expect(run(subject).violation?.message).toMatch(new RegExp(`has a field ${field}, but .*: rename the field`));
});

/** The compiler checks that a field may begin with the name of one that was added. */
interface OwnFacts extends RunFacts {
  readonly crashesSeen: number;
}
void ((facts: OwnFacts) => [facts.crashes, facts.crashesSeen + 1]);
