/** A violation after a lie must come from what the liar did, and not from events that the invariants missed. */
import { expect, it } from 'vitest';
import { protocolNamed, protocolNames } from '../../src/cli/testing.ts';
import { drawPlan, simulate } from '../../src/simulator/index.ts';

const speech = { proved: () => null, withProof: (message: unknown) => message, lie: (_random: unknown, message: unknown) => message };

it.each(protocolNames)('%s reports no violation after a rewrite that changes nothing', async (name) => {
  const protocol = protocolNamed(name);
  await protocol.load?.();
  const subject = { ...protocol.subject(), speech };
  const plan = { ...drawPlan(subject, 1), faults: [] };
  for (const [from, to] of [
    ['n1', 'n2'],
    ['n2', 'n1'],
    ['n3', 'n1'],
  ] as const) {
    const messageFaults = [{ from, to, number: 1, action: 'rewrite', variant: 0 }] as const;
    expect(simulate(subject, { ...plan, messageFaults }).violation, from).toBeNull();
  }
});

it.each(['cart', 'chat', 'leaderboard'])('%s names the reused id of a replica that forgot its changes', async (name) => {
  const protocol = protocolNamed(name);
  await protocol.load?.();
  const subject = protocol.subject();
  const faults = [{ fault: 'adversary', node: 'n1', behaviour: 'amnesia', atMs: 0 }] as const;
  expect(simulate(subject, { ...drawPlan(subject, 1), faults }).violation?.message).toMatch(/^meaning: the id n1\/\d+ is used twice/);
});

it.each(protocolNames)('%s reports no violation for an adversary that only holds messages back for 1 ms', async (name) => {
  const protocol = protocolNamed(name);
  await protocol.load?.();
  const subject = protocol.subject();
  for (const node of ['n1', 'n2']) {
    const faults = [{ fault: 'adversary', node, behaviour: 'delay(ms=1)', atMs: 0 }] as const;
    expect(simulate(subject, { ...drawPlan(subject, 1), faults }).violation, node).toBeNull();
  }
});
