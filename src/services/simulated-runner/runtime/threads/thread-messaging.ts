/** `postMessageToThread`: a message to any thread of the process, without a port. */
import type { EventEmitter } from 'node:events';
import type { Life } from '../process/life.ts';
import { requireInternal } from '../process/node-builtins.ts';
import type { Message } from './mailbox.ts';
import { createMessage, readTransferList } from './message-port.ts';
import { nodeError } from './node-errors.ts';
import { threadOf } from './thread-group.ts';

interface Validators {
  validateNumber(value: unknown, name: string, least: number): void;
}

/** Within the receiver. Returns the code of the sender's error, or null. */
function receive(receiver: Life, { data, transferred }: Message, source: number): string | null {
  for (const mailbox of transferred) mailbox.attach(receiver);
  try {
    return (process as EventEmitter).emit('workerMessage', data, source) ? null : 'ERR_WORKER_MESSAGING_FAILED';
  } catch {
    return 'ERR_WORKER_MESSAGING_ERRORED';
  }
}

export async function postMessageToThread(sender: Life, [destination, value, third, fourth]: readonly unknown[]): Promise<void> {
  const [transferList, timeoutMs] = typeof third === 'number' && fourth === undefined ? [[], third] : [third, fourth];
  if (timeoutMs !== undefined) requireInternal<Validators>('internal/validators').validateNumber(timeoutMs, 'timeout', 0);
  const { group, threadId, events } = threadOf(sender);
  if (destination === threadId) throw nodeError('ERR_WORKER_MESSAGING_SAME_THREAD');
  const receiver = group.lives.get(destination as number);
  if (receiver === undefined || sender.hasExited) throw nodeError('ERR_WORKER_MESSAGING_FAILED');
  const message = createMessage(sender, value, readTransferList(transferList));
  const failure = await new Promise<string | null>((resolve) => {
    if (timeoutMs !== undefined)
      sender.schedule(Number(timeoutMs) * 1000, () => resolve('ERR_WORKER_MESSAGING_TIMEOUT')).isBackground = true;
    threadOf(receiver).events.post(sender, receiver, () => {
      const result = receive(receiver, message, threadId);
      events.post(receiver, sender, () => resolve(result));
    });
  });
  if (failure !== null) throw nodeError(failure);
}
