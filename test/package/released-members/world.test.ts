/** Programs of release 832b9c7 that use a `World` as the effects of its nodes, or look into its disks. */
import { describe, expect, it } from 'vitest';
import type { Effects, Input, Node, NodeId } from '../../../src/api/core.ts';
import { drawPlan, Invariants, raftSubject, World } from '../../../src/api/simulator.ts';

type Out = Effects<unknown, unknown, unknown>;

/** A world of two servers. Node 1 runs `script` when it starts. `heard` names all that the nodes and the director receive. */
function setUp(script: (out: Out, world: World) => void, Class = World) {
  const heard: string[] = [];
  const create = (id: NodeId): Node<unknown, unknown, unknown> => ({
    step(input: Input<unknown, unknown>, out: Out) {
      if (input.kind !== 'start') heard.push(`${id} ${input.kind}`);
      else if (id === 1) script(out, world);
    },
    clone: () => create(id),
    encode() {},
  });
  const raft = raftSubject();
  const drawn = drawPlan(raft, 1, { nodes: 2, faults: [] });
  const director = { control() {}, completed() {}, indicated: () => heard.push('indicated'), believed: () => heard.push('believed') };
  const judged = new Set<Node<unknown, unknown, unknown>>();
  const invariants = Object.assign(new Invariants(), { stepped: (_id: NodeId, node: Node<unknown, unknown, unknown>) => judged.add(node) });
  const world: World = new Class({ ...raft, create }, { ...drawn, encoded: false }, director, null, invariants);
  world.start(2);
  world.start(1);
  const finish = (): string[] => {
    world.run(100);
    return heard;
  };
  return { world, finish, judged, disk: world.disks[0] as World['disks'][number] };
}

const effects: [keyof Out, (out: Out) => unknown, string][] = [
  ['send', (out) => out.send(2, { type: 0 }, 0), '2 message'],
  ['request', (out) => out.request(2, { id: 1, session: 0, op: null, mode: 'write' }), '2 request'],
  ['reply', (out) => out.reply(2, { id: 1, session: 0, outcome: 'ok' }), '2 reply'],
  ['persist', (out) => out.persist(1, 'record'), '1 persisted'],
  ['checkpoint', (out) => out.checkpoint(1, 'record'), '1 persisted'],
  ['load', (out) => out.load(1, null), '1 loaded'],
  ['sign', (out) => out.sign(1, 'content', 'signature'), '1 signed'],
  ['verify', (out) => out.verify(1, 2, 'content', 'forged', 'signature'), '1 verified'],
  ['timer', (out) => out.timer(0, 1e9), '1 timer'],
  ['indicate', (out) => out.indicate('news'), 'indicated'],
  ['belief', (out) => out.belief('role', 'leader', 1), 'believed'],
  ['choose', (out) => out.choose(1000) !== undefined && out.indicate('chosen'), 'indicated'],
];

describe.each(effects)('World.%s', (name, use, result) => {
  it('has the effect that the node would have', () => {
    const [direct, throughWorld] = [setUp(use), setUp((_out, world) => use(world))];
    expect([direct.finish(), throughWorld.finish()]).toEqual([[result], [result]]);
    expect(throughWorld.disk.journal).toEqual(direct.disk.journal);
    expect(throughWorld.world.hash.toString()).toBe(direct.world.hash.toString());
  });

  it('can be overridden to intercept the effects of nodes', () => {
    class Swallows extends World {}
    Object.defineProperty(Swallows.prototype, name, { value: () => undefined });
    expect(setUp(use, Swallows).finish()).toEqual([]);
  });
});

it('a World whose override calls super runs the same, and shows invariants the nodes themselves', () => {
  let sent = 0;
  class Counts extends World {
    override send(to: NodeId, message: unknown, after: number): void {
      sent++;
      super.send(to, message, after);
    }
  }
  const script = (out: Out): void => {
    for (const [name, use] of effects) if (name !== 'checkpoint') use(out);
  };
  const [plain, counted] = [setUp(script), setUp(script, Counts)];
  expect(counted.finish()).toEqual(plain.finish());
  expect([sent, counted.world.hash.toString()]).toEqual([1, plain.world.hash.toString()]);
  expect([...counted.judged].map((node) => counted.world.nodes.indexOf(node))).toEqual([1, 0]);
});

it('an effect of a World is refused after the node has crashed', () => {
  const { world } = setUp(() => {});
  world.crash(1, 'drop');
  expect(() => world.choose(2)).toThrow('no running node is making a step');
});

describe('a Disk', () => {
  const writeAndSend = (out: Out): void => {
    out.persist(1, 'first');
    out.checkpoint(2, 'second');
    out.send(2, { type: 0 }, 1);
    out.send(2, { type: 1 }, 2);
  };

  it('lists the unsynced writes and the messages that wait for them', () => {
    const { disk, finish } = setUp(writeAndSend);
    const lists = () => [disk.durable, disk.tokens, disk.checkpoints, disk.waitingFor, disk.waitingTo, disk.waitingMessages];
    expect(lists()).toEqual([0, [1, 2], [false, true], [1, 2], [2, 2], [{ type: 0 }, { type: 1 }]]);
    expect(() => disk.waitingFor.pop()).toThrow(/Cannot (delete|remove)/);
    finish();
    expect(lists()).toEqual([2, [], [], [], [], []]);
  });

  it('releases the messages whose token is durable', () => {
    const { disk } = setUp(writeAndSend);
    const released: unknown[] = [];
    disk.durable = 1;
    disk.release((to, message) => released.push([to, message]));
    expect([released, disk.waitingFor]).toEqual([[[2, { type: 0 }]], [2]]);
  });

  it('takes a write with a token, and reports the token at the end of the sync', () => {
    const { disk, finish } = setUp(() => {});
    const tokens: number[] = [];
    disk.write(7, 'first', false);
    disk.write(8, 'second', true);
    disk.beginSync();
    disk.endSync(tokens);
    expect([tokens, disk.journal, finish()]).toEqual([[7, 8], ['second'], ['1 persisted', '1 persisted']]);
  });

  it('takes a write with a token while its node is down', () => {
    const { world, disk } = setUp(() => {});
    world.crash(1, 'drop');
    disk.write(7, 'record', false);
    disk.crash('keep');
    expect(disk.journal).toEqual(['record']);
  });
});
