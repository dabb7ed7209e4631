import { expect, it } from 'vitest';
import { systemNamed } from './index.ts';

it.for(['etcd', 'nats', 'postgres', 'rabbitmq', 'redis-sentinel', 'zookeeper'])(
  'the default scenario of %s is valid for any number of attached servers',
  (name) => {
    for (const nodes of [1, 2, 3, 4, 5])
      expect(systemNamed(name).scenarios.default?.({ nodes, durationMs: 3000, seed: 1 }).nodes).toHaveLength(nodes);
  },
);
