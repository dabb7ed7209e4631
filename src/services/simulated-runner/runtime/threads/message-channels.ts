/** Installs `MessageChannel`, `BroadcastChannel` and the functions of `node:worker_threads` that take ports. */
import workerThreads from 'node:worker_threads';
import { refuseWhileSimulated, whileSimulated } from '../process/replace.ts';
import { Broadcast, broadcasts } from './broadcast-channel.ts';
import { createChannel, ports } from './message-port.ts';
import { overlay } from './overlay.ts';

export function simulateMessageChannels(): void {
  const { MessageChannel, MessagePort, BroadcastChannel } = workerThreads;
  overlay(
    MessagePort.prototype,
    ports,
    ['postMessage', 'start', 'close', 'drain', 'ref', 'unref', 'hasRef'].filter((name) => Object.hasOwn(MessagePort.prototype, name)),
  );
  overlay(BroadcastChannel.prototype, broadcasts, ['name', 'postMessage', 'close', 'ref', 'unref']);
  // Without `new` or without its argument, the original only throws.
  for (const owner of [workerThreads, globalThis]) {
    whileSimulated(owner, 'MessageChannel', (life, _args, self, original) => {
      if (!(self instanceof MessageChannel)) return original();
      const [port1, port2] = createChannel(life);
      return Object.assign(self, { port1: port1.target, port2: port2.target });
    });
    whileSimulated(owner, 'BroadcastChannel', (life, args, self, original) => {
      if (!(self instanceof BroadcastChannel) || args.length === 0) return original();
      return new Broadcast(life, `${args[0]}`, Object.getPrototypeOf(self)).target;
    });
  }
  whileSimulated(workerThreads, 'receiveMessageOnPort', (_life, [port], _self, original) => {
    const reader = ports.get(port as object) ?? broadcasts.get(port as object);
    if (reader === undefined) return original(port);
    const message = reader.mailbox?.take();
    return message === undefined ? undefined : { message: message.data };
  });
  refuseWhileSimulated(workerThreads, ['moveMessagePortToContext'], 'moveMessagePortToContext', 'pass the port itself into the context');
}
