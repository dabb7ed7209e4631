/**
 * Puts together the script that every Node.js process of the tests loads first. It is made of the texts of the functions in this
 * folder. So these import only types, use nothing else of their modules, and nothing that Node.js 20 lacks.
 */
import { openChannel } from './channel.ts';
import { bypassFakeTime } from './fake-time.ts';
import { watchFastify } from './fastify.ts';
import { createGate } from './gate.ts';
import { watchHono } from './hono.ts';
import { watchHttpServers } from './http-servers.ts';
import { createStreamReader } from './node-streams.ts';
import { forceOneWorker } from './one-worker.ts';
import { watchTestRunner } from './test-runner.ts';
import { holdTimeouts } from './timeouts.ts';

export const testPreloadScript = (socketPath: string, pauseFile: string): string => `'use strict';
(${forceOneWorker})(require, process);
const runner = (${watchTestRunner})(require);
const stopClock = (${holdTimeouts})(require, ${JSON.stringify(pauseFile)});
const startTime = (${bypassFakeTime})(globalThis);
const channel = (${openChannel})(require, ${JSON.stringify(socketPath)});
const gate = (${createGate})(require, channel, runner, { stopClock, startTime });
const reader = (${createStreamReader})();
(${watchHttpServers})(require, gate, reader);
(${watchFastify})(require, gate, reader);
(${watchHono})(gate, reader, runner);
require('module').syncBuiltinESMExports();
`;
