import { describe, expect, it } from 'vitest';
import { type NodeId, Random } from '../src/base/core/index.ts';
import { parseReplay, recordRun, type Subject, simulate } from '../src/simulator/index.ts';
import { faultsAt, lightCone, type Recording, serversOf, stateAt } from '../src/verdicts/report/index.ts';
import type { Fault } from '../src/verdicts/scenario/index.ts';
import { byLevel } from '../test/support/level.ts';
import { courseShelf } from './course/shelf.ts';
import { applyGesture, effectMs, type Gesture, toggleLink, treasons } from './lab/model/gestures.ts';
import { fragmentOf, MOST_FILE_BYTES, MOST_LINK_CHARACTERS, type OpenScene, openFile, openFragment } from './lab/model/sharing.ts';
import { exportOf, nodeName, outcomeUs, runStory, type Story, type StoryRun } from './lab/model/story.ts';
import { builtIn } from './lab/shelf.ts';
import { beliefOf, truthOf, verdictAt } from './shared/caption.ts';
import { offenceUs, offenderOf } from './shared/excerpt.ts';

const names = Object.keys(builtIn);
const open = (name: string): Promise<OpenScene> => openFragment(courseShelf, name);

function drawGesture(random: Random, { protocol }: OpenScene, story: Story, { recording }: StoryRun, atUs: number): Gesture {
  const id = 1 + random.below(story.nodes);
  const node = nodeName(id);
  const flying = recording.messages.filter(
    ({ number, sentUs, dueUs, fate, change }) => number > 0 && sentUs <= atUs && atUs < dueUs && fate !== 'lost' && !change,
  );
  switch (random.below(flying.length > 0 ? 9 : 6)) {
    case 0:
      return toggleLink(story, atUs, id, ((id + random.below(story.nodes - 1)) % story.nodes) + 1, random.below(2) === 0);
    case 1:
      return { kind: 'begin', faults: [{ fault: random.pick(['kill', 'pause'] as const), node }] };
    case 2:
      return { kind: 'begin', faults: [{ fault: 'adversary', node, behaviour: random.pick(Object.keys(treasons)) }] };
    case 3:
      return { kind: 'end', which: () => true };
    case 4:
    case 5: {
      const { label: _, ...operation } = random.pick(protocol.operations(10 + story.operations.length));
      return { kind: 'ask', operation: { ...operation, node } };
    }
    default:
      return { kind: 'tamper', message: random.pick(flying), action: random.pick(['drop', 'delay', 'rewrite'] as const) };
  }
}

/** Everything that has happened up to this time. */
function pastOf(recording: Recording, atUs: number): unknown {
  const by = (us: number | null): number | null => (us !== null && us <= atUs ? us : null);
  return {
    states: serversOf(recording).map((node) => recording.nodes[node - 1]?.states.filter((state) => state.atUs <= atUs)),
    messages: recording.messages
      .filter(({ sentUs }) => sentUs <= atUs)
      .map(({ text, sentUs, deliveredUs }) => [text, sentUs, by(deliveredUs)]),
    operations: recording.operations.filter(({ startUs }) => startUs <= atUs).map(({ text, endUs, result }) => [text, by(endUs) && result]),
    faults: faultsAt(recording, atUs).map(({ text, startUs }) => [text, startUs]),
  };
}

/** The opening, changed by random gestures at random times. `check` sees each step. */
function play(
  opened: OpenScene,
  seed: number,
  gestures: number,
  check?: (before: StoryRun, after: StoryRun, atUs: number) => void,
): { story: Story; run: StoryRun } {
  const random = new Random(seed, 'gestures');
  let [{ story }, { run }] = [opened.scene, opened];
  for (let i = 0, atUs = 300_000; i < gestures; i++) {
    atUs = Math.max(0, atUs + random.between(-200_000, 900_000));
    const before = run;
    story = { ...applyGesture(story, atUs, drawGesture(random, opened, story, run, atUs)), durationMs: Math.ceil(atUs / 1000) + 1000 };
    run = runStory(opened.protocol, story);
    check?.(before, run, atUs);
  }
  return { story, run };
}

/** The states of `node` up to `atUs`, if every other server dies and every client falls silent `afterUs` after the edge of its cone. */
function statesWithConeOnly(subject: Subject, { plan, recording }: StoryRun, node: NodeId, atUs: number, afterUs: number): unknown {
  const cone = lightCone(recording, node, atUs);
  const deathUs = (id: NodeId): number => Math.max(0, (cone[id - 1] as number) + afterUs);
  const kills = serversOf(recording).flatMap((id): Fault[] =>
    id === node ? [] : [{ fault: 'kill', node: nodeName(id), atMs: deathUs(id) / 1000 }],
  );
  const client: Subject['client'] = (id, ...rest) => {
    const inner = subject.client(id, ...rest) as NonNullable<ReturnType<Subject['client']>>;
    const index = recording.nodes.findIndex(({ name }) => name === `c${id - plan.nodes}`);
    const lastUs = index < 0 ? 0 : Math.max(0, cone[index] as number);
    return { clone: () => inner, encode: () => {}, step: (input, out) => (input.now <= lastUs ? inner.step(input, out) : undefined) };
  };
  const again = recordRun({ ...subject, client }, { ...plan, faults: [...plan.faults, ...kills] }).recording;
  return again.nodes[node - 1]?.states.filter((state) => state.atUs <= atUs);
}

const seedsOf = (name: string) =>
  Array.from({ length: byLevel({ test: 1, all: 60 }) }, (_, i) => i + 1 + 100 * Object.keys(courseShelf).indexOf(name));

describe.each(Object.keys(courseShelf))('gestures on %s', (name) => {
  it('a gesture never changes the past, and the result can be shared and replayed', async () => {
    const opened = await open(name);
    for (const seed of seedsOf(name)) {
      const { story, run } = play(opened, seed, 5, (before, after, atUs) => {
        expect(pastOf(after.recording, atUs), `seed ${seed}, at ${atUs} µs`).toEqual(pastOf(before.recording, atUs));
      });
      const scene = { story, atUs: 1000, selected: 1 };
      const replay = parseReplay(JSON.parse(JSON.stringify(exportOf(scene, run))));
      const shared = await openFragment(courseShelf, fragmentOf(scene));
      expect([simulate(opened.protocol.definition.subject(), replay.plan).hash, shared.run.result.hash], `seed ${seed}`).toEqual([
        run.result.hash,
        run.result.hash,
      ]);
    }
  });
});

it('a general who rewrites a single message is judged as a traitor, and its receiver is not', async () => {
  const { protocol, scene } = await open('generals');
  const lie = { action: 'rewrite', from: 'n3', to: 'n2', number: 1, atMs: 500, variant: 0 } as const;
  const brokenRules = (nodes: number) =>
    runStory(protocol, { ...scene.story, nodes, faults: [], messageFaults: [lie] }).recording.violations.map(({ invariant }) => invariant);
  expect([brokenRules(3), brokenRules(4)]).toEqual([['agreement'], []]);
});

describe.each(names)('%s in the playground', (name) => {
  const seeds = seedsOf(name);

  it('opens without a violation, at a moment where the selected node lacks news', async () => {
    const {
      scene: { atUs, selected },
      run: { recording, result },
    } = await open(name);
    expect([result.verdict, recording.violations]).toEqual(['pass', []]);
    expect(truthOf({ recording, atUs, selected, cone: lightCone(recording, selected, atUs) })).toMatch(/cannot know|is down|is a traitor/);
  });

  it('never says that a node cannot know of the leader that it believes in', async () => {
    const { recording } = (await open(name)).run;
    for (let atUs = 0; atUs < 4_000_000; atUs += 100_000)
      for (const selected of serversOf(recording)) {
        const truth = truthOf({ recording, atUs, selected, cone: lightCone(recording, selected, atUs) });
        expect(truth).not.toContain(`n${stateAt(recording, selected, atUs)?.leader} took the lead`);
      }
  });

  it("nothing outside a node's light cone changes its state", async () => {
    const opened = await open(name);
    for (const seed of seeds) {
      const { story, run } = play(opened, seed, 3);
      const random = new Random(seed, 'cone');
      const [node, atUs] = [1 + random.below(story.nodes), random.between(run.endUs >> 1, run.endUs)];
      const states = run.recording.nodes[node - 1]?.states.filter((state) => state.atUs <= atUs);
      expect(statesWithConeOnly(opened.protocol.definition.subject(), run, node, atUs, 1), `seed ${seed}`).toEqual(states);
    }
  });
});

describe('the stories that the hints promise', () => {
  const changed = async (name: string, change: Partial<Story>): Promise<Recording> => {
    const { protocol, scene } = await open(name);
    return runStory(protocol, { ...scene.story, ...change }).recording;
  };

  it('a death just inside the cone does change the state', async () => {
    const { protocol, run } = await open('causal-broadcast');
    const states = (afterUs: number): unknown => statesWithConeOnly(protocol.definition.subject(), run, 3, 1_300_000, afterUs);
    expect(states(-1)).not.toEqual(states(1));
  });

  it('Raft: the old leader gives a stale read only with the mutant, and the verdict changes when it answers', async () => {
    const { protocol, scene, run } = await open('raft');
    const viewpoint = { ...scene, recording: run.recording, cone: lightCone(run.recording, 3, scene.atUs) };
    expect(`${beliefOf(viewpoint)} ${truthOf(viewpoint)}`).toMatch(
      /^n3 believes it leads\. n5 took the lead .* ago, and n3 cannot know\.$/,
    );
    const story = applyGesture(scene.story, scene.atUs, { kind: 'ask', operation: { node: 'n3', f: 'read' } });
    expect(runStory(protocol, story).recording.operations.at(-1)?.result).toBe('no answer');
    const { recording } = runStory(protocol, { ...story, mutant: 'stale-read-index' });
    const read = recording.operations[3];
    expect([read?.result, verdictAt(recording, scene.atUs).text]).toEqual(['1', 'No rule broken']);
    expect(verdictAt(recording, read?.endUs as number).violation).toMatchObject({
      invariant: 'linearizability',
      operations: expect.arrayContaining([2, 3]),
    });
  });

  it('Raft: the stale read breaks the rule that the simulator reports, and its cone ends where the server answered', async () => {
    const { protocol, scene } = await open('raft');
    const story = applyGesture(scene.story, scene.atUs, { kind: 'ask', operation: { node: 'n3', f: 'read' } });
    const run = runStory(protocol, { ...story, mutant: 'stale-read-index' });
    const endUs = outcomeUs(run, effectMs(scene.atUs) * 1000);
    expect(verdictAt(run.recording, endUs).text).toBe(`Broken: ${run.result.violation?.invariant}, linearizability`);
    const recording = { ...run.recording, violations: run.recording.violations.slice(-1) };
    // The invariant breaks in the step in which the server answers.
    expect([offenderOf(recording), offenceUs(recording)]).toEqual([3, run.result.violation?.timeUs]);
    expect(offenceUs(recording)).toBeLessThan(endUs);
  });

  it('Raft: a run in which no operation succeeds has tested nothing', async () => {
    const { protocol, scene } = await open('raft');
    const { recording, result, endUs } = runStory(protocol, { ...scene.story, mutant: 'never-campaigns' });
    expect(verdictAt(recording, endUs)).toMatchObject({ verdict: result.verdict, text: 'Nothing was tested' });
  });

  it.each([
    [() => ({ value: { a: 1n }, role: 7, epoch: 'x', entries: [3] }), { value: '{"a":"1"}', role: '7', entries: [{ text: '3' }] }],
    [() => ({ value: new Map([['k', new Set([1])]]), entries: 'all' }), { value: '{"k":[1]}', entries: [{ text: 'all' }] }],
    [() => 'idle', { value: 'idle' }],
    [() => JSON.parse('{'), { belief: expect.stringContaining('`describe` threw SyntaxError') }],
  ])('an odd description becomes text, and leaves the run as it is (%#)', async (odd, state) => {
    const { protocol, run } = await open('cart');
    const subject = { ...protocol.definition.subject(), describe: odd, describeMessage: odd } as unknown as Subject;
    const { recording, result } = recordRun(subject, run.plan);
    expect(stateAt(recording, 1, run.endUs)).toMatchObject(state);
    expect([result.hash, result.verdict]).toEqual([run.result.hash, 'pass']);
    expect(recording.messages.filter(({ text, epoch = 0 }) => typeof text !== 'string' || typeof epoch !== 'number')).toEqual([]);
  });

  it('generals: three disagree under one traitor, as soon as they have decided', async () => {
    const recording = await changed('generals', { nodes: 3 });
    expect([1_000_000, 1_600_000].map((us) => verdictAt(recording, us).text)).toEqual(['No promise: 1 lied, 0 may', 'Broken: agreement']);
  });

  it('quorum: a read is stale with R + W = N, and fresh with one more', async () => {
    const reads = await Promise.all([2, 3].map((count) => changed('quorum', { settings: { reads: count } })));
    expect(reads.map(({ operations }) => operations.at(-1)?.result)).toEqual(['1', '2']);
  });

  it('2PC: the participants are in doubt until the coordinator is back', async () => {
    const recording = await changed('2pc', {});
    expect([4_200_000, 6_000_000].map((us) => stateAt(recording, 3, us)?.role)).toEqual(['in doubt', 'participant']);
  });

  it('cart: the removal wins', async () => {
    const recording = await changed('cart', {});
    expect(serversOf(recording).map((node) => stateAt(recording, node, 7_000_000)?.value)).toEqual(['eggs ×1', 'eggs ×1', 'eggs ×1']);
  });

  it('proof of work: one confirmation accepts both payments of a coin, and four accept one', async () => {
    const runs = await Promise.all([1, 4].map((confirmations) => changed('nakamoto', { settings: { confirmations } })));
    expect(runs.map(({ operations }) => operations.map(({ result }) => result).join())).toEqual([
      'confirmed,confirmed',
      'refused,confirmed',
    ]);
  });
});

describe('a bad link or file is refused with one sentence', () => {
  const linkWith = async (change: object): Promise<string> => {
    const { scene } = await open('raft');
    return fragmentOf({ ...scene, story: { ...scene.story, ...change } });
  };

  it.each([
    [{ protocol: 'constructor' }, 'the link names the protocol "constructor"; the lab has raft, paxos'],
    [{ nodes: 1000 }, '`story.nodes` must be one of 3, 4, 5, 7, not 1000'],
    [{ nodes: 3 }, 'must be one of n1, n2, n3, not "n4"'],
    [{ durationMs: 1e9 }, '`story.durationMs` must be at most 60000'],
    [{ settings: { heartbeatMs: 0 } }, '`story.settings.heartbeatMs` does not exist'],
    [{ faults: [{ fault: 'clock-jump', node: 'n1', byMs: 1, atMs: 1 }] }, '`story.faults[0].fault` must be one of partition, kill'],
    [{ operations: [{ atMs: 1, node: 'n1', f: 'toString' }] }, 'must be an operation of raft (read, write), not "toString"'],
    [{ mutant: 'nothing' }, 'raft has no mutant "nothing"'],
  ])('%j', async (change, sentence) => {
    await expect(openFragment(builtIn, await linkWith(change))).rejects.toThrow(sentence);
  });

  it('a link that is cut short, too long, or no run', async () => {
    await expect(openFragment(builtIn, (await linkWith({})).slice(0, -9))).rejects.toThrow('the link is damaged or was cut short');
    await expect(openFragment(builtIn, 'run='.padEnd(MOST_LINK_CHARACTERS + 1, 'A'))).rejects.toThrow('the link has 100001 characters');
    await expect(openFragment(builtIn, `run=${btoa('null')}`)).rejects.toThrow('the link names the protocol absent');
  });

  it.each([
    ['{', 1, '"run.json" is not JSON'],
    ['null', 4, '"run.json" has no field `lab`'],
    ['{}', MOST_FILE_BYTES + 1, '"run.json" has 1000001 bytes, and the most is 1000000'],
  ])('a file with %s', async (text, size, sentence) => {
    await expect(openFile(builtIn, { name: 'run.json', size, text: async () => text })).rejects.toThrow(sentence);
  });
});
