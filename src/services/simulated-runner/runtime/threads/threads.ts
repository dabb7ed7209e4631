/** Installs `node:worker_threads`, and what differs of `process` within a thread. */
import workerThreads, { type WorkerOptions } from 'node:worker_threads';
import { simulateValue, whileSimulated } from '../process/replace.ts';
import { simulateLocks } from './locks.ts';
import { simulateMessageChannels } from './message-channels.ts';
import { nodeError } from './node-errors.ts';
import { overlay } from './overlay.ts';
import { simulateSharedMemory } from './shared-memory.ts';
import { threadOf } from './thread-group.ts';
import { postMessageToThread } from './thread-messaging.ts';
import { SimulatedWorker, workers } from './worker.ts';

const MAIN_THREAD_ONLY = ['abort', 'chdir', 'initgroups', 'setgroups', 'setegid', 'seteuid', 'setgid', 'setuid'];

function restrictProcess(): void {
  for (const name of MAIN_THREAD_ONLY.filter((name) => name in process))
    whileSimulated(process, name, (life, args, _self, original) => {
      if (life.isThread) throw nodeError('ERR_WORKER_UNSUPPORTED_OPERATION', `process.${name}()`);
      return original(...args);
    });
  whileSimulated(process, 'umask', (life, args, _self, original) => {
    if (life.isThread && args[0] !== undefined) throw nodeError('ERR_WORKER_UNSUPPORTED_OPERATION', 'Setting process.umask()');
    return original(...args);
  });
}

/** The simulation itself may run in a thread, whose values these hide. */
function simulateThreadValues(): void {
  for (const name of ['threadId', 'threadName', 'parentPort', 'workerData', 'resourceLimits'] as const)
    if (name in workerThreads) simulateValue(workerThreads, name, (life) => threadOf(life)[name]);
  simulateValue(workerThreads, 'isMainThread', (life) => !life.isThread);
  whileSimulated(workerThreads, 'getEnvironmentData', (life, [key]) => threadOf(life).environmentData.get(key));
  whileSimulated(workerThreads, 'setEnvironmentData', (life, [key, value]) => {
    const { environmentData } = threadOf(life);
    if (value === undefined) environmentData.delete(key);
    else environmentData.set(key, value);
  });
}

/** Call it after the functions of `process` are simulated. */
export function simulateThreads(): void {
  const { Worker } = workerThreads;
  const members = Object.getOwnPropertyNames(Worker.prototype).filter((name) => name !== 'constructor');
  overlay(Worker.prototype, workers, members);
  whileSimulated(workerThreads, 'Worker', (life, [filename, options = {}], self, original) => {
    // Without `new`, the original only throws.
    if (!(self instanceof Worker)) return original();
    new SimulatedWorker(life, self, filename, options as WorkerOptions);
    return self;
  });
  if ('postMessageToThread' in workerThreads) whileSimulated(workerThreads, 'postMessageToThread', postMessageToThread);
  simulateThreadValues();
  simulateMessageChannels();
  simulateSharedMemory();
  simulateLocks();
  restrictProcess();
}
