/** The drills of RabbitMQ. */
import { PortMapper, rabbitmqConfiguration, rabbitmqEnvironment } from '../../../src/clusters/adapters/testing.ts';
import { missingFor, programOf } from './programs.ts';
import { pages, type SystemDrills } from './row.ts';
import type { Stage } from './stage.ts';

const NET_TICK_SECONDS = 60;
const headers = { authorization: `Basic ${btoa('guest:guest')}` };

/** Starts one node that collects no statistics, like the usual container image, and returns its management port. */
async function node(stage: Stage, ...settings: readonly string[]): Promise<number> {
  const free = async () => ({ host: '127.0.0.1', port: await stage.ports.take() });
  const place = { name: 'n1', client: await free(), management: await free(), distribution: await free(), mapper: await free() };
  const mapper = new PortMapper(place.mapper.port, 'n1', new Map([['n1', place.distribution.port]]));
  await mapper.listen();
  stage.atEnd(() => mapper.close());
  stage.write('rabbitmq.conf', [rabbitmqConfiguration(place, ['n1'], {}), ...settings, ''].join('\n'));
  stage.write('enabled_plugins', '[rabbitmq_management].');
  stage.write('advanced.config', '[].');
  await stage.processes.spawn({
    owner: 'n1',
    command: programOf('rabbitmq', 'rabbitmq-server'),
    args: [],
    cwd: stage.folder,
    logFile: stage.path('n1.log'),
    env: rabbitmqEnvironment(place, stage.folder, NET_TICK_SECONDS),
  });
  const { port } = place.management;
  await stage.until('the node answers', async () => (await fetch(`http://127.0.0.1:${port}/api/overview`, { headers })).ok);
  return port;
}

export const rabbitmqDrills: SystemDrills = {
  system: 'RabbitMQ',
  missing: () => missingFor('rabbitmq'),
  rows: [
    {
      name: 'rabbitmq-memory-alarm',
      situation: 'a memory alarm blocks publishers',
      expected: pages('cannot-write', 'cannot-write', { says: /memory alarm/ }),
      async run(stage) {
        const port = await node(stage, 'vm_memory_high_watermark.absolute = 1MB');
        await stage.watch(
          { servers: [`rabbitmq://guest@127.0.0.1:${port}`], passwordFile: stage.write('secret', 'guest') },
          { startsUnhealthy: true },
        );
      },
    },
  ],
};
