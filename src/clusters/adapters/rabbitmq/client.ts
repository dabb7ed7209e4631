/** The operations of RabbitMQ's clients: confirmed publishing to one durable queue, and taking messages from it. */
import type { Value } from '../../../base/core/index.ts';
import type { Address } from '../../nemesis/index.ts';
import { beforehand, ok, type Perform } from '../completion.ts';
import { deadlineClient } from '../deadline-client.ts';
import { Deadline } from '../patience.ts';
import type { ClientOptions, SystemClient } from '../system.ts';
import { Amqp } from './amqp.ts';

export const QUEUE = 'lightcone';

export function rabbitmqClient(address: Address, { timeoutMs }: ClientOptions): SystemClient {
  const deadline = new Deadline(timeoutMs);
  let amqp: Amqp | null = null;
  const connected = async (): Promise<Amqp> => {
    if (amqp?.isOpen === true) return amqp;
    amqp = await beforehand(Amqp.connect(address, deadline.left));
    return amqp;
  };
  const functions: { readonly [f: string]: Perform } = {
    enqueue: async ({ value }) => {
      await (await connected()).publish(QUEUE, JSON.stringify(value ?? null));
      return ok();
    },
    dequeue: async () => {
      const taken = await (await connected()).take(QUEUE);
      return ok(taken === null ? null : (JSON.parse(taken) as Value));
    },
  };
  return deadlineClient(functions, deadline, () => amqp?.close());
}
