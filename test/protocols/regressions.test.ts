import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { protocolNamed } from '../../src/cli/index.ts';
import { parseReplay, simulate } from '../../src/simulator/index.ts';
import { root } from '../../tools/modules.ts';

const folder = join(root, 'test', 'regressions');

it.each(readdirSync(folder).filter((name) => name.endsWith('.json')))('%s does not fail any more', (name) => {
  const { subject, mutant, plan, violation } = parseReplay(JSON.parse(readFileSync(join(folder, name), 'utf8')), name);
  // It once showed something, in the protocol itself.
  expect([mutant, violation]).toEqual([undefined, expect.objectContaining({ invariant: expect.any(String) })]);
  expect(simulate(protocolNamed(subject).subject(), plan).violation).toBeNull();
});
