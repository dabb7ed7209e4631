/**
 * A canary in JetStream: a stream that keeps the last message of one subject. The server that is asked passes reads and
 * writes to the stream's leader. So a read shows what the clients of that server get, and not what its own replica holds.
 */
import { beforehand, type Functions, ok, Refused } from '../completion.ts';
import { deadlineClient } from '../deadline-client.ts';
import { Deadline } from '../patience.ts';
import { Reconnecting } from '../reconnecting.ts';
import type { SystemClient } from '../system.ts';
import type { Destination } from '../tls.ts';
import { JetStream } from './jetstream.ts';
import { type Login, Nats } from './protocol.ts';

const STREAM = 'lightcone';
const SUBJECT = 'lightcone.canary';
const MOST_REPLICAS = 3;
const NO_SUCH_STREAM = 'JETSTREAM_10059';

export function natsCanary(server: Destination & Login, timeoutMs: number): SystemClient {
  const deadline = new Deadline(timeoutMs);
  const connection = new Reconnecting(() => beforehand(Nats.connect(server, deadline.left, server)));
  const connected = async (): Promise<JetStream> => new JetStream(await connection.get());
  const functions: Functions = {
    read: async () => ok((await (await connected()).last(STREAM, SUBJECT))?.value ?? null),
    async write({ value }) {
      await (await connected()).publish(SUBJECT, String(value));
      return ok();
    },
  };
  return deadlineClient(functions, deadline, () => connection.close());
}

/** A stream that exists stays as it is. Throws Broken and Refused. */
export async function makeCanaryStream(server: Destination & Login, timeoutMs: number, servers: number): Promise<void> {
  const nats = await Nats.connect(server, () => timeoutMs, server);
  const jetStream = new JetStream(nats);
  try {
    await jetStream.ask(`STREAM.INFO.${STREAM}`);
  } catch (error) {
    if (!(error instanceof Refused && error.code === NO_SUCH_STREAM)) throw error;
    const stream = { name: STREAM, subjects: [SUBJECT], storage: 'file', max_msgs: 1, num_replicas: Math.min(MOST_REPLICAS, servers) };
    await jetStream.ask(`STREAM.CREATE.${STREAM}`, stream);
  } finally {
    nats.close();
  }
}
