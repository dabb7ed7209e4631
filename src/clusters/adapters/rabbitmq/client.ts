/** The operations of RabbitMQ's clients: confirmed publishing to one durable queue, and taking messages from it. */
import type { Value } from '../../../base/core/index.ts';
import type { Address } from '../../nemesis/index.ts';
import { beforehand, ok, type Perform } from '../completion.ts';
import { deadlineClient } from '../deadline-client.ts';
import { Deadline } from '../patience.ts';
import { Reconnecting } from '../reconnecting.ts';
import type { ClientOptions, SystemClient } from '../system.ts';
import { Amqp } from './amqp.ts';

export const QUEUE = 'lightcone';

export function rabbitmqClient(address: Address, { timeoutMs }: ClientOptions): SystemClient {
  const deadline = new Deadline(timeoutMs);
  const amqp = new Reconnecting(() => beforehand(Amqp.connect(address, deadline.left)));
  const functions: { readonly [f: string]: Perform } = {
    enqueue: async ({ value }) => {
      await (await amqp.get()).publish(QUEUE, JSON.stringify(value ?? null));
      return ok();
    },
    dequeue: async () => {
      const taken = await (await amqp.get()).take(QUEUE);
      return ok(taken === null ? null : (JSON.parse(taken) as Value));
    },
  };
  return deadlineClient(functions, deadline, () => amqp.close());
}
