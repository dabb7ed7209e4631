/**
 * The operations of JetStream's clients, by workload: acknowledged publishing to a replicated stream, and the last value
 * of each subject.
 */
import type { Value } from '../../../base/core/index.ts';
import type { Operation } from '../../../verdicts/workloads/index.ts';
import { beforehand, type Functions, failed, ok, type Perform, Refused } from '../completion.ts';
import { deadlineClient } from '../deadline-client.ts';
import { jsonAnswer } from '../json-answer.ts';
import { Deadline } from '../patience.ts';
import { Reconnecting } from '../reconnecting.ts';
import type { ClientOptions, SystemClient } from '../system.ts';
import type { Destination } from '../tls.ts';
import { JetStream } from './jetstream.ts';
import { type Login, Nats } from './protocol.ts';

/** One stream for all workloads of a run. Its leader is therefore the leader for all operations. */
export interface Stream {
  readonly name: string;
  /** The prefix of all subjects in the stream, for the log and the registers. */
  readonly prefix: string;
}
export const STREAM: Stream = { name: 'LIGHTCONE', prefix: '' };
const LOG = 'log';
const REGISTERS = 'registers';

/** Creates the stream if it does not exist. Throws Broken and Refused. */
export async function makeStream(jetStream: JetStream, { name, prefix }: Stream, replicas: number): Promise<void> {
  try {
    await jetStream.ask(`STREAM.INFO.${name}`);
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    const subjects = [LOG, REGISTERS].map((part) => `${prefix}${part}.>`);
    await jetStream.ask(`STREAM.CREATE.${name}`, { name, subjects, num_replicas: replicas, storage: 'file', retention: 'limits' });
  }
}
const WRONG_LAST_SEQUENCE = new Set(['JETSTREAM_10071', 'JETSTREAM_10164']);

const json = (value: Value | undefined): string => JSON.stringify(value ?? null);

function sets(connected: () => Promise<JetStream>, { name, prefix }: Stream): Functions {
  return {
    add: async ({ value }) => ok(undefined, await (await connected()).publish(`${prefix}${LOG}.add`, json(value))),
    read: async () => ok((await (await connected()).readAll(name)).map((payload) => jsonAnswer(payload))),
  };
}

function registers(connected: () => Promise<JetStream>, { name, prefix }: Stream): Functions {
  const subject = ({ key }: Operation): string => `${prefix}${REGISTERS}.${encodeURIComponent(String(key ?? null)).replaceAll('.', '%2E')}`;
  const read: Perform = async (operation) => {
    const found = await (await connected()).last(name, subject(operation));
    return ok(found === null ? null : found.value, found?.seq);
  };
  const write: Perform = async (operation) => ok(undefined, await (await connected()).publish(subject(operation), json(operation.value)));
  /**
   * If the comparison fails, the result has a code, because the client compared with a value from the leader of that
   * moment.
   */
  const cas: Perform = async (operation) => {
    const [expected, next] = operation.value as readonly [Value, Value];
    const jetStream = await connected();
    const found = await beforehand(jetStream.last(name, subject(operation)));
    if (json(found?.value ?? null) !== json(expected)) return failed('MISMATCH');
    const headers = { 'Nats-Expected-Last-Subject-Sequence': String(found?.seq ?? 0) };
    try {
      return ok(undefined, await jetStream.publish(subject(operation), json(next), headers));
    } catch (error) {
      if (error instanceof Refused && error.definite && WRONG_LAST_SEQUENCE.has(error.code)) return failed('CHANGED');
      throw error;
    }
  };
  return { read, get: read, write, put: write, cas };
}

export function natsClient(
  address: Destination,
  { workload, timeoutMs }: ClientOptions,
  stream: Stream = STREAM,
  login: Login = {},
): SystemClient {
  const deadline = new Deadline(timeoutMs);
  const connection = new Reconnecting(() => beforehand(Nats.connect(address, deadline.left, login)));
  const connected = async (): Promise<JetStream> => new JetStream(await connection.get());
  const collections: { readonly [workload: string]: Functions } = {
    set: sets(connected, stream),
    'set-full': sets(connected, stream),
    replication: sets(connected, stream),
    'unique-ids': { generate: async () => ok(await (await connected()).publish(`${stream.prefix}${LOG}.id`, 'null')) },
  };
  const functions = collections[workload] ?? registers(connected, stream);
  return deadlineClient(functions, deadline, () => connection.close());
}
