/**
 * A node and its clone, on which the explorer relies: the same bytes, the same effects for the same inputs, and no
 * influence on each other. A field that `clone` or `encode` forgets shows here.
 */
import { isDeepStrictEqual } from 'node:util';
import { expect, test } from 'vitest';
import { Writer } from '../../src/base/core/index.ts';
import { overheard } from '../../src/base/core/testing.ts';
import { protocolNamed, protocolNames } from '../../src/cli/testing.ts';
import { type AnyNode, drawPlan, simulate } from '../../src/simulator/index.ts';
import { byLevel } from '../support/level.ts';

/** A clone is taken anew after so many steps. */
const EVERY = 40;
const STEPS = byLevel({ test: 300, all: 500 });

/** A message of a chat names those before it in the order in which they arrived, which its clone does not know; so does a text. */
const ordersByArrival = ['chat', 'text'];
const explored = protocolNames.filter((name) => protocolNamed(name).explored !== null && !ordersByArrival.includes(name));

function bytesOf(node: AnyNode): string {
  const writer = new Writer();
  node.encode(writer);
  return writer.take().toString();
}

/** The node, with a clone that gets the same inputs. `compared` is told of each. */
function withClone(node: AnyNode, compared: () => void): AnyNode {
  const step = node.step.bind(node);
  let clone: AnyNode | null = null;
  let steps = 0;
  node.step = (input, out) => {
    if (steps++ % EVERY === 1) {
      clone = node.clone();
      Reflect.deleteProperty(clone, 'step');
    }
    if (clone === null) return step(input, out);
    const before = bytesOf(node);
    if (bytesOf(clone) !== before) throw new Error(`a clone has other bytes before "${input.kind}"`);
    const mine: unknown[] = [];
    const its: unknown[] = [];
    const choices: number[] = [];
    const same = { ...input };
    step(
      input,
      overheard(out, (name, args, result) => void (name === 'choose' ? choices.push(result as number) : mine.push([name, ...args]))),
    );
    if (bytesOf(clone) !== before) throw new Error(`the clone moved with "${input.kind}"`);
    const alone = { choose: () => choices.shift() } as never;
    clone.step(
      same,
      overheard(alone, (name, args) => void (name === 'choose' || its.push([name, ...args]))),
    );
    if (!isDeepStrictEqual(its, mine)) expect(its).toEqual(mine);
    compared();
  };
  return node;
}

test.each(explored)('clones of %s do what their originals do', (name) => {
  const subject = protocolNamed(name).subject();
  let compared = 0;
  const create: typeof subject.create = (...args) => withClone(subject.create(...args), () => compared++);
  for (let seed = 1; seed <= byLevel({ test: 1, all: 4 }); seed++) {
    const { violation } = simulate({ ...subject, create }, drawPlan(subject, seed), { maxSteps: STEPS, skipHistory: true });
    expect(violation, `seed ${seed}`).toBeNull();
  }
  expect(compared).toBeGreaterThan(byLevel({ test: 45, all: 300 }));
});
