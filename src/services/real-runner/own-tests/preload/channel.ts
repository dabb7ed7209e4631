/** The connection from a process of the tests to Lightcone. It opens with the first message, and uses no timers, which tests may fake. */
import type { Socket } from 'node:net';
import type { Instruction, TestMessage } from '../messages.ts';

export interface Channel {
  tell(message: TestMessage): void;
  ask(message: TestMessage): Promise<Instruction['kind']>;
}

export function openChannel(load: NodeJS.Require, path: string): Channel {
  const { connect } = load('net') as typeof import('node:net');
  const waiting = new Map<number, (kind: Instruction['kind']) => void>();
  let socket: Socket | undefined;
  let unread = '';
  const receive = (text: string): void => {
    const lines = (unread + text).split('\n');
    unread = lines.pop() as string;
    for (const { id, kind } of lines.map((line) => JSON.parse(line) as Instruction)) {
      waiting.get(id)?.(kind);
      waiting.delete(id);
    }
    if (waiting.size === 0) socket?.unref();
  };
  const tell = (message: TestMessage): void => {
    socket ??= connect(path).setEncoding('utf8').on('data', receive);
    socket.write(`${JSON.stringify(message)}\n`);
  };
  const ask: Channel['ask'] = (message) =>
    new Promise((resolve) => {
      waiting.set(message.id, resolve);
      tell(message);
      socket?.ref();
    });
  return { tell, ask };
}
