import { describe, expect, test } from 'vitest';
import { type Effects, type HostDriver, type Input, InvariantViolation, type Node, NodeHost, Random } from './index.ts';
import { type DutyMessage, HostWitness, TestCluster, TestJournal, type Work } from './testing.ts';

const peers = [1, 2, 3];

/** Random events on three nodes: any order, losses, duplicates, crashes with lost records, clocks that are set. */
function anyOrder(
  seed: number,
  each: (cluster: TestCluster<DutyMessage, number, never>, random: Random) => void = () => undefined,
): HostWitness {
  const random = new Random(seed);
  const witness = new HostWitness(seed, peers);
  const cluster = new TestCluster<DutyMessage, number, never>(peers, (id) => witness.create(id), { choose: (_node, n) => random.below(n) });
  /** Answers that come again, or to a node that has crashed since. */
  const late: Work[] = [];
  for (const id of peers) cluster.start(id);
  for (let i = 0; i < 600; i++) {
    each(cluster, random);
    const id = random.pick(peers);
    const parcel = cluster.net.length === 0 ? undefined : random.pick(cluster.net);
    const kind = random.below(20);
    if (kind === 0) {
      late.push(...cluster.work);
      cluster.crash(id, random.below(cluster.pending(id) + 1));
    } else if (kind === 9) late.pop()?.answer();
    else if (kind === 10) cluster.host(id).fire(random.below(2));
    else if (kind === 1) cluster.start(id);
    else if (kind === 2) {
      if (cluster.node(id) !== null) witness.clockSet(id);
      cluster.setClock(id, random.between(-5000, 5000), random.below(2) === 0);
    } else if (kind < 8) cluster.sync(id);
    else if (kind < 12 && cluster.work.length > 0) cluster.answer(random.pick(cluster.work));
    else if (kind < 15 && cluster.armed(id).length > 0) cluster.fire(id, random.pick(cluster.armed(id)));
    else if (parcel !== undefined) cluster.deliver(parcel, random.below(4) === 0);
  }
  return witness;
}

test('nodes find every duty kept, whatever happens in whatever order', () => {
  const inputs = new Map<string, number>();
  for (let seed = 1; seed <= 100; seed++)
    for (const [kind, count] of anyOrder(seed).inputs) inputs.set(kind, (inputs.get(kind) ?? 0) + count);
  for (const kind of ['start', 'message', 'timer', 'persisted', 'loaded', 'signed', 'verified', 'clock'])
    expect(inputs.get(kind) ?? 0, kind).toBeGreaterThan(1000);
});

describe('the conformance suite finds', () => {
  /** Runs three nodes until a duty is broken; the number of the duty. */
  const duty = (spoil: (cluster: TestCluster<DutyMessage, number, never>, random: Random) => void): string => {
    try {
      for (let seed = 1; seed <= 50; seed++) anyOrder(seed, spoil);
    } catch (error) {
      if (error instanceof InvariantViolation) return error.invariant;
      throw error;
    }
    return 'nothing';
  };

  test.each<[string, string, Parameters<typeof duty>[0]]>([
    [
      'a link that changes messages',
      'host-duty-3',
      ({ net }) => {
        if (net[0] !== undefined) net[0] = { ...net[0], payload: { ...(net[0].payload as DutyMessage), to: 9 } };
      },
    ],
    [
      'a journal that loses a durable record',
      'host-duty-6',
      ({ journals }, random) => {
        if (random.below(50) === 0) journals.get(1)?.kept.pop();
      },
    ],
    [
      'a journal that loses a record in the middle',
      'host-duty-6',
      ({ journals }, random) => {
        const { kept = [] } = journals.get(1) ?? {};
        if (random.below(50) === 0 && kept.length > 2) kept.splice(1, 1);
      },
    ],
    [
      'a checkpoint that replaces only a part',
      'host-duty-7',
      ({ journals }) => {
        const journal = journals.get(1);
        // The only record of many is a checkpoint.
        if (journal?.kept.length === 1 && (journal.kept[0] as number) > 50) journal.kept.unshift(1);
      },
    ],
    [
      'keys that prove nothing',
      'host-duty-11',
      ({ world }) => {
        world.verify = () => true;
      },
    ],
  ])('%s', (_, expected, spoil) => {
    expect(duty(spoil)).toBe(expected);
  });
});

type Step = (input: Input<string, string>, out: Effects<string, string, string>) => void;
const nodeOf = (step: Step): Node<string, string, string> => ({ step, clone: () => nodeOf(step), encode: () => undefined });

/** A host whose driver answers at once. */
function quick(
  step: Step,
  driver: Partial<HostDriver<string, string, string>> = {},
): { host: NodeHost<string, string, string>; log: string[] } {
  const log: string[] = [];
  const heard: Step = (input, out) => {
    log.push(`${input.kind}(`);
    step(input, out);
    log.push(')');
  };
  const host = new NodeHost(1, {
    create: () => nodeOf(heard),
    clock: { now: () => 0, alarm: () => undefined },
    send: (to, message) => void log.push(`${message} to ${to}`),
    ...driver,
  });
  host.start();
  return { host, log };
}

describe('a driver that answers at once', () => {
  test('finds a node that takes one input at a time, and effects in the order in which they were written', () => {
    const keys = {
      sign: (_content: unknown, _proof: unknown, done: (signature: null) => void) => done(null),
      verify: () => undefined,
    };
    const { log } = quick(
      ({ kind }, out) => {
        if (kind !== 'start') return;
        out.send(2, 'first', 0);
        out.persist(1, 'record');
        out.send(2, 'second', 1);
        out.sign(2, 'content', 'signature');
        out.send(2, 'third', 0);
      },
      { keys },
    );
    expect(log).toEqual(['start(', 'first to 2', 'second to 2', 'third to 2', ')', 'persisted(', ')', 'signed(', ')']);
  });

  test('may crash the node within a step: nothing leaves it from then on, not even what waited for a record', () => {
    for (let point = 0; point <= 3; point++) {
      const journal = new TestJournal<string>();
      const sent: string[] = [];
      const { host } = quick(
        ({ kind }, out) => {
          if (kind !== 'request') return;
          out.persist(1, 'record');
          out.send(2, 'after', 1);
          for (const message of ['a', 'b', 'c']) out.send(2, message, 0);
        },
        { journal, send: (_to, message) => (sent.length === point ? host.crash() : void sent.push(message)) },
      );
      host.request(0, { id: 1, session: 0, op: null, mode: 'write' });
      journal.sync();
      expect(sent).toEqual(['a', 'b', 'c'].slice(0, point));
      expect(host.node).toBeNull();
      expect(journal.kept).toEqual(['record']);
    }
  });
});

test('a record that is durable before an older one is told after it', () => {
  const done: (() => void)[] = [];
  const told: number[] = [];
  quick(
    (input, out) => {
      if (input.kind === 'start') for (const token of [1, 2, 3]) out.persist(token, 'record');
      else if (input.kind === 'persisted') told.push(input.token);
    },
    { journal: { records: () => [], write: (_record, _checkpoint, each) => void done.push(each) } },
  );
  done[2]?.();
  done[1]?.();
  expect(told).toEqual([]);
  done[0]?.();
  done[0]?.();
  expect(told).toEqual([1, 2, 3]);
});

test('an alarm that is early, late or repeated fires each timer once, at its time or later', () => {
  const alarms = new Map<number, (timer: number) => void>();
  const fired: string[] = [];
  let now = 0;
  const { host } = quick(
    (input, out) => {
      if (input.kind === 'start') {
        out.timer(0, 100);
        out.timer(1, 50);
        out.timer(2, 60);
      } else if (input.kind === 'timer') {
        fired.push(`${input.timer} at ${input.now}`);
        if (input.timer === 1) out.timer(2, Number.POSITIVE_INFINITY);
      }
    },
    { clock: { now: () => now, alarm: (timer, _atUs, ring) => void alarms.set(timer, ring) } },
  );
  const ring = (atUs: number): void => {
    now = atUs;
    for (const [timer, each] of alarms) each(timer);
  };
  ring(20);
  expect(fired).toEqual([]);
  ring(70);
  ring(70);
  expect(fired).toEqual(['1 at 70']);
  ring(100);
  ring(200);
  expect(fired).toEqual(['1 at 70', '0 at 100']);
  expect([...host.timers]).toEqual([]);
});

test('a node whose clock was set back learns it when its alarm rings, though no timer is due', () => {
  let ring = (): void => undefined;
  let set = false;
  const heard: string[] = [];
  const clock = {
    now: () => 0,
    alarm: (timer: number, _atUs: number, each: (timer: number) => void) => {
      ring = () => each(timer);
    },
    wasSet: () => set,
  };
  quick(
    ({ kind }, out) => {
      heard.push(kind);
      out.timer(0, 100);
    },
    { clock },
  );
  ring();
  set = true;
  ring();
  expect(heard).toEqual(['start', 'clock']);
});

test('a node that fails within a step gets no further input', () => {
  const { host, log } = quick(({ kind }) => {
    if (kind === 'message') throw new InvariantViolation('anything', 'it broke');
  });
  expect(() => host.message(2, 'x')).toThrow('it broke');
  host.message(2, 'y');
  expect(log).toEqual(['start(', ')', 'message(']);
  expect(host.node).toBeNull();
});

test('what a driver does not have is named', () => {
  const asks = (step: Step) => () => quick(step);
  expect(asks((_, out) => out.load(1, null))).toThrow('node 1 asks for data to load, and its host has none');
  expect(asks((_, out) => out.sign(1, null, 'signature'))).toThrow(/asks for keys/);
  expect(asks((_, out) => out.request('log', { id: 1, session: 0, op: null, mode: 'write' }))).toThrow(/a module at port log/);
});

test.each([-1, 0.5, 65_536, 'election'])('timer %s is refused', (timer) => {
  expect(() => quick((_, out) => out.timer(timer as number, 5))).toThrow(`node 1 sets timer ${timer}: number the timers from 0`);
});

test('all messages that waited for one sync leave before the node hears of it', () => {
  const done: ((more?: boolean) => void)[] = [];
  const { log } = quick(
    ({ kind }, out) => {
      for (const token of kind === 'start' ? [1, 2] : []) {
        out.persist(token, 'record');
        out.send(2, `after ${token}`, token);
      }
    },
    { journal: { records: () => [], write: (_record, _checkpoint, each) => void done.push(each) } },
  );
  done[0]?.(true);
  done[1]?.();
  expect(log.slice(2)).toEqual(['after 1 to 2', 'after 2 to 2', 'persisted(', ')', 'persisted(', ')']);
});

test('a node whose journal cannot be read stays down', () => {
  const inputs: string[] = [];
  const node = { step: ({ kind }: { kind: string }) => void inputs.push(kind), clone: () => node, encode: () => undefined };
  const records = (): never => {
    throw new Error('EIO');
  };
  const host = new NodeHost(1, {
    create: () => node,
    clock: { now: () => 0, alarm: () => undefined },
    journal: { records, write: () => undefined },
    send: () => undefined,
  });
  expect(() => host.start()).toThrow('EIO');
  host.message(2, 'vote');
  host.request(0, { id: 1, session: 0, op: null, mode: 'write' });
  expect([host.node, inputs]).toEqual([null, []]);
});
