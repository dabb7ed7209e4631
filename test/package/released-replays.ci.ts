/** Replay files of replicated data that release c06e937 wrote. Their hashes cover the bytes of every change and state. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { protocols } from '../../src/api/built-in-protocols/index.ts';
import { type ProtocolDefinition, parseReplay, simulate } from '../../src/simulator/index.ts';

const saved = JSON.parse(readFileSync(join(import.meta.dirname, '../released/replicated-replays-1.json'), 'utf8')) as readonly unknown[];

it.each(saved.map((file) => parseReplay(file)))('a saved run of $subject repeats exactly', ({ subject, plan, hash }) => {
  const protocol = protocols.find(({ name }) => name === subject) as ProtocolDefinition;
  expect(simulate(protocol.subject(), plan)).toMatchObject({ hash, violation: null });
});
