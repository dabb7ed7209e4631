import { expect, it } from 'vitest';
import { runScript } from '../scripted-run.ts';
import { lyingRaft } from './byzantine-failure.ts';

const script = { seed: 4, nodes: 3, durationMs: 2500, operations: [{ atMs: 2000, node: 'n1', f: 'write', value: 1 }] };

it('a rewritten message of Raft is a violation only if it changes a value', () => {
  const { messages } = runScript(lyingRaft, script).recording;
  const violationAfter = ({ from, to, number }: (typeof messages)[number]) =>
    runScript(lyingRaft, { ...script, messageFaults: [{ from: `n${from}`, to: `n${to}`, number, action: 'rewrite', variant: 0 }] })
      .recording.violations[0]?.invariant;
  const firstOfEachServer = [1, 2, 3].flatMap((id) => messages.find(({ from }) => from === id) ?? []);
  expect(firstOfEachServer.map(violationAfter)).toEqual([undefined, undefined, undefined]);
  expect(messages.filter(({ text }) => /^app .*write/.test(text)).map(violationAfter)).toContain('log-matching');
});
