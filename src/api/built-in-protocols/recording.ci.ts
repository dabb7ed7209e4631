import { describe, expect, it } from 'vitest';
import { InvariantViolation, type Node } from '../../base/core/index.ts';
import {
  type AnyNode,
  defineProtocol,
  drawPlan,
  failureStory,
  Invariants,
  type MessageFault,
  type Plan,
  parseReplay,
  planOf,
  recordRun,
  replayOf,
  runScenario,
  type Subject,
  simulate,
  withScript,
} from '../../simulator/index.ts';
import { lightCone, NO_NEWS, type RecordedMessage, recordingOf, stateAt } from '../../verdicts/report/index.ts';
import { defineScenario, parseScenario, type ScriptedOperation } from '../../verdicts/scenario/index.ts';
import { protocols } from './protocols.ts';

const subjectOf = (name: string, mutant?: string): Subject =>
  (protocols.find((each) => each.name === name) as (typeof protocols)[number]).subject(mutant);

function scripted(subject: Subject, script: readonly ScriptedOperation[], more: Partial<Plan> = {}): Plan {
  const scenario = defineScenario({
    name: 'test',
    target: subject.name,
    nodes: 3,
    durationMs: 2000,
    workload: { kind: 'kv', clients: 1, operations: 0 },
  });
  return withScript(subject, { ...planOf(scenario, new Map()), ...more }, script);
}

/** A server passes each request on to the next one, which throws if it hears 13. */
const relay = defineProtocol({
  name: 'relay',
  survives: [],
  model: null,
  create(id, peers) {
    const heard: number[] = [];
    const step: AnyNode['step'] = (input, out) => {
      if (input.kind === 'message' && input.message === 13) throw new Error('unlucky');
      if (input.kind === 'message') heard.push(input.message as number);
      if (input.kind !== 'request') return;
      out.send((id % peers.length) + 1, input.request.op, 0);
      out.reply(input.from, { id: input.request.id, session: input.request.session, outcome: 'ok' });
    };
    return { step, heard } as unknown as Node<number, never, never>;
  },
  describe: (node) => ({ value: (node as unknown as { readonly heard: readonly number[] }).heard.join() }),
  actions: { tell: { takes: { value: 'number' }, request: ({ value }) => value } },
  invariants: () =>
    new (class extends Invariants {
      override sent(_from: number, _to: number, message: unknown): void {
        if (message === 7) throw new InvariantViolation('no-seven', 'somebody said 7');
      }
    })(),
}).subject();

const tell = (...values: readonly number[]): ScriptedOperation[] =>
  values.map((value, i) => ({ atMs: 100 * (i + 1), node: 'n1', f: 'tell', value }));

describe('a recorded run', () => {
  it.each(protocols.map((protocol) => [protocol.name, protocol] as const))(
    'of %s has the hash of an unrecorded one, and is plain JSON',
    (_, protocol) => {
      const subject = protocol.subject();
      const plan = drawPlan(subject, 3);
      const { recording, result } = recordRun(subject, plan, { maxSteps: 300 });
      const plain = simulate(subject, plan, { maxSteps: 300 });
      expect([result.hash, result.violation]).toEqual([plain.hash, null]);
      expect(JSON.stringify(recording)).not.toContain('`describe` threw');
      expect(JSON.parse(JSON.stringify(recording))).toStrictEqual(recording);
    },
  );

  it('has a light cone that ends where the last chain of messages began', () => {
    const { recording } = recordRun(relay, scripted(relay, [...tell(1), { atMs: 300, node: 'n2', f: 'tell', value: 2 }]));
    const [first, second] = recording.messages.filter(({ number }) => number > 0) as [RecordedMessage, RecordedMessage];
    const arrivalUs = second.deliveredUs as number;
    expect(lightCone(recording, 3, arrivalUs - 1).slice(0, 3)).toEqual([NO_NEWS, NO_NEWS, arrivalUs - 1]);
    expect(lightCone(recording, 3, arrivalUs).slice(0, 3)).toEqual([first.sentUs, second.sentUs, arrivalUs]);
  });

  it('shows a killed server as down with its last state, and without it after the restart', () => {
    const { recording } = recordRun(relay, scripted(relay, tell(1), { faults: [{ fault: 'kill', node: 'n2', atMs: 500, forMs: 500 }] }));
    const seen = [499_999, 500_000, 1_000_000].map((us) => stateAt(recording, 2, us)).map((state) => [state?.value, state?.down]);
    expect(seen).toEqual([
      ['1', undefined],
      ['1', true],
      ['', undefined],
    ]);
  });

  it('can be made from a trace without details', () => {
    const subject = subjectOf('raft');
    const plan = scripted(subject, [{ atMs: 1000, node: 'n2', f: 'write', value: 5 }]);
    const recording = recordingOf(failureStory(subject, replayOf('raft', plan, simulate(subject, plan))).records);
    expect(recording.operations).toMatchObject([{ node: 2, text: 'write 5', result: 'done' }]);
    const states = [1, 2, 3].map((node) => stateAt(recording, node, 1_900_000));
    expect(states.map((state) => state?.role).sort()).toEqual(['follower', 'follower', 'leader']);
    expect(states.map((state) => state?.entries?.at(-1)?.text)).toEqual(['5', '5', '5']);
  });
});

describe('a fault of one message', () => {
  const second = { from: 'n1', to: 'n2', number: 2 };
  const heard = (fault: MessageFault) => {
    const { recording, result } = recordRun(relay, scripted(relay, tell(1, 2, 3), { messageFaults: [fault] }));
    return {
      value: stateAt(recording, 2, 1_900_000)?.value,
      liars: result.evidence.liars?.count,
      changed: recording.messages.filter(({ change }) => change),
    };
  };

  it('drops only that message', () => {
    expect(heard({ ...second, action: 'drop' })).toMatchObject({ value: '1,3', liars: 0, changed: [{ text: '2', fate: 'lost' }] });
  });

  it('delays it, so that later ones overtake it', () => {
    expect(heard({ ...second, action: 'delay', byMs: 500 })).toMatchObject({ value: '1,3,2', liars: 0 });
  });

  it('rewrites it, which makes its sender a liar', () => {
    const { value, liars, changed } = heard({ ...second, action: 'rewrite', variant: 0 });
    expect(value).not.toBe('1,2,3');
    expect([value?.startsWith('1,'), value?.endsWith(',3'), liars, changed[0]?.text]).toEqual([true, true, 1, '2']);
  });

  it('is checked when a replay file is read', () => {
    const plan = scripted(relay, tell(1), { messageFaults: [{ ...second, action: 'delay', byMs: -1 }] });
    expect(() => parseReplay(replayOf('relay', plan, simulate(relay, plan)))).toThrow(
      '`plan.messageFaults[0].byMs` must be at least 0, not -1',
    );
  });
});

describe('a run that continues after a violation', () => {
  it('finishes the step that broke an invariant, and reports the first violation', () => {
    const stopped = simulate(relay, scripted(relay, tell(7, 2)));
    const { recording, result } = recordRun(relay, scripted(relay, tell(7, 2, 7), { afterViolation: 'continue' }));
    expect([stopped.violation?.invariant, stopped.acknowledged]).toEqual(['no-seven', 0]);
    expect([result.violation, result.verdict, result.acknowledged]).toEqual([stopped.violation, 'violation', 3]);
    expect(recording.violations).toMatchObject([{ invariant: 'no-seven', atUs: stopped.timeUs }]);
  });

  it('kills a server whose code throws, and the others go on', () => {
    const { recording, result } = recordRun(relay, scripted(relay, tell(13, 2), { afterViolation: 'continue' }));
    expect([result.violation?.message, result.acknowledged]).toEqual([expect.stringContaining('unlucky'), 2]);
    expect([1, 2, 3].map((node) => stateAt(recording, node, 1_000_000)?.down)).toEqual([undefined, true, undefined]);
  });
});

describe('a script', () => {
  const cart = { scenario: 1, name: 'cart', target: 'cart', nodes: ['phone', 'laptop'], durationMs: 2000 };
  const run = (script: readonly object[], more = {}) => runScenario(parseScenario({ ...cart, script, ...more }), subjectOf('cart'));

  it('in a scenario sends named operations through the nodes that it names', () => {
    const script = [
      { atMs: 200, node: 'phone', f: 'add', key: 'milk' },
      { atMs: 600, node: 'laptop', f: 'read' },
      { atMs: 600, node: 'phone', f: 'read' },
    ];
    const { plan } = run(script, { faults: [{ fault: 'partition', shape: 'isolate', node: 'laptop', atMs: 100 }] });
    const { operations } = recordRun(subjectOf('cart'), plan).recording;
    expect(operations.map(({ node, text, result }) => `n${node} ${text}: ${result}`)).toEqual([
      'n1 add milk: done',
      'n2 read: nothing',
      'n1 read: milk ×1',
    ]);
  });

  it.each([
    [{ f: 'write' }, '`script[0].f` must be an operation of cart (add, remove, read), not "write"'],
    [{ f: 'constructor' }, '`script[0].f` must be an operation of cart'],
    [{ key: undefined }, '`script[0].key` must be a string for add, not absent'],
    [{ node: 'tablet' }, '`script[0].node` must be one of phone, laptop, not "tablet"'],
    [{ atMs: 2000 }, '`script[0].atMs` must be less than durationMs'],
  ])('with %j is refused', (wrong, sentence) => {
    expect(() => run([{ atMs: 1, node: 'phone', f: 'add', key: 'milk', ...wrong }])).toThrow(sentence);
  });

  it('is refused beside a workload', () => {
    const workload = { kind: 'kv', clients: 1, operations: 5 };
    expect(() => run([{ atMs: 1, node: 'phone', f: 'read' }], { workload })).toThrow('`workload` must be left out beside a `script`');
  });

  it('starts an operation on time while an earlier one at its node is open, and none early', () => {
    const subject = subjectOf('raft');
    const script = [1000, 1010, 1900].map((atMs) => ({ atMs, node: 'n1', f: 'write', value: atMs }));
    const faults = [{ fault: 'pause', node: 'n1', atMs: 990, forMs: 100 } as const];
    expect(recordRun(subject, scripted(subject, script, { faults })).recording.operations.map(({ startUs }) => startUs)).toEqual([
      1_000_000, 1_010_000, 1_900_000,
    ]);
  });

  it('puts a client that asks all servers behind the cuts of its node', () => {
    const subject = subjectOf('pbft');
    const script = ['n1', 'n4'].map((node) => ({ atMs: 200, node, f: 'write', value: 1 }));
    const plan = scripted(subject, script, { nodes: 4, faults: [{ fault: 'partition', shape: 'isolate', node: 'n4', atMs: 100 }] });
    expect(recordRun(subject, plan).recording.operations.map(({ outcome }) => outcome)).toEqual(['ok', null]);
  });
});
