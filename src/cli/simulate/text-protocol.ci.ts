import { beforeAll, expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { crdtMutantsOf } from '../../api/built-in-protocols/index.ts';
import { campaign } from '../../simulator/index.ts';
import { text } from './text-protocol.ts';

beforeAll(async () => text.load?.());

it('a shared text keeps every line under all faults, and a run repeats exactly', () => {
  const run = () => {
    const hashes: string[] = [];
    const { failures, acknowledged } = campaign({
      subject: text.subject(),
      seeds: byLevel({ test: 1, all: 6 }),
      onRun: (_, { hash }) => void hashes.push(hash),
    });
    expect(failures).toEqual([]);
    expect(acknowledged).toBeGreaterThan(100);
    return hashes;
  };
  expect(run()).toEqual(run());
});

it.each(crdtMutantsOf('text'))('mutant $id is found', ({ id, expected }) => {
  const [failure] = campaign({ subject: text.subject(id), seeds: 20 }).failures;
  expect(failure?.result.violation?.invariant).toBeOneOf(expected.split(', '));
});
