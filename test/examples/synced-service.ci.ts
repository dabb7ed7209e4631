import { join } from 'node:path';
import { expect, it } from 'vitest';
import { simulateProgram } from '../../src/services/simulated-runner/index.ts';
import { root } from '../../tools/modules.ts';
import { byLevel } from '../support/level.ts';

const nodes = ['n1', 'n2', 'n3'];

it('replicas on files and WebSockets lose nothing that was acknowledged, under partitions, kills and power cuts', () =>
  simulateProgram(
    {
      entry: join(root, 'test', 'examples', 'list-service.ts'),
      nodes: 3,
      // Each pair has one connection.
      env: (self, all) => ({
        PEERS: all
          .slice(all.findIndex(({ url }) => url === self.url) + 1)
          .map(({ url }) => url.replace('http', 'ws'))
          .join(' '),
      }),
      seeds: byLevel({ test: 1, all: 3 }),
    },
    async (sim) => {
      const acknowledged = new Set<string>();
      const deleted = new Set<string>();
      const ask = async (node: string, method: string, item: string): Promise<readonly string[] | null> => {
        const answer = await fetch(`${sim.url(node)}/${item}`, { method, signal: AbortSignal.timeout(2000) }).catch(() => null);
        return answer?.ok === true ? ((await answer.json()) as readonly string[]) : null;
      };
      for (let i = 0; i < 30; i++) {
        const node = sim.random.pick(nodes);
        if ((await ask(node, 'PUT', `item${i}`)) !== null) acknowledged.add(`item${i}`);
        // It knows the item, so this removes it everywhere; without an answer, perhaps.
        if (i % 3 === 0 && acknowledged.delete(`item${i}`) && (await ask(node, 'DELETE', `item${i}`)) !== null) deleted.add(`item${i}`);
        const other = sim.random.pick(nodes);
        const fault = sim.random.below(8);
        if (fault === 0) sim.partition([other]);
        if (fault === 1) sim.heal();
        if (fault > 3) continue;
        const end = fault === 2 ? sim.begin({ fault: 'power-loss', node: other }) : () => sim.start(other);
        if (fault === 3) sim.kill(other);
        await sim.sleep(sim.random.between(0, 3000));
        if (fault > 1) end();
      }
      sim.heal();
      await sim.sleep(20_000);
      const shown = await Promise.all(nodes.map((node) => ask(node, 'GET', '')));
      expect(shown).toEqual([shown[0], shown[0], shown[0]]);
      expect([...acknowledged].filter((item) => shown[0]?.includes(item) !== true)).toEqual([]);
      expect([...deleted].filter((item) => shown[0]?.includes(item))).toEqual([]);
      expect([acknowledged.size > 8, deleted.size > 3]).toEqual([true, true]);
    },
  ));
