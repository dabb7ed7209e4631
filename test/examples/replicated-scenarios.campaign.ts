import { join } from 'node:path';
import { expect, it } from 'vitest';
import { protocolNamed } from '../../src/cli/index.ts';
import { readScenarioFile } from '../../src/clusters/suites/index.ts';
import { judgeScenario } from '../../src/simulator/node/index.ts';
import { root } from '../../tools/modules.ts';

it.each(['cart/offline', 'chat/three-days', 'leaderboard/finals', 'text/train'])(
  'examples/%s.yaml holds, and finds every known bug of its type',
  async (name) => {
    const scenario = await readScenarioFile(join(root, 'examples', `${name}.yaml`));
    const protocol = protocolNamed(scenario.target);
    await protocol.load?.();
    const verdict = (mutant?: string): string => judgeScenario(scenario, protocol.subject(mutant)).verdict;
    expect(verdict()).toBe('pass');
    for (const { id } of protocol.mutants) expect([id, verdict(id)]).toEqual([id, 'violation']);
  },
);
