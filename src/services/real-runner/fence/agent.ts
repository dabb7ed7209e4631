/**
 * The process that starts the commands of one instance, within the fence or without it. It ends them when its channel to Lightcone
 * closes, however that happens. The sockets that it opens in the fence are handed to Lightcone, so no traffic passes through here.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { Fence } from './build-fence.ts';
import type { Order, Reply } from './orders.ts';

type Result = Omit<Reply, 'id'> & { readonly handle?: Server | Socket };

const KILL_ROUNDS = 5000;
const CHANNEL_CHECK_MS = 2000;

let fence: Fence | null = null;
/** Without the fence: the process groups that may have members. */
const groups = new Set<number>();

function killGroups(): void {
  for (const group of groups) {
    try {
      process.kill(-group, 'SIGKILL');
    } catch {
      groups.delete(group);
    }
  }
}

async function kill(): Promise<Result> {
  for (let round = 0; round < KILL_ROUNDS && (fence?.hasProcesses ?? groups.size > 0); round++) {
    if (fence === null) killGroups();
    else fence.killAll();
    await sleep(1);
  }
  return {};
}

async function run({ command, env, logFile }: Order & { readonly do: 'run' }): Promise<Result> {
  // A file, because a service cannot open /dev/stdout if that is a socket.
  const log = openSync(logFile, 'a');
  const child = spawn(command.file, command.args, { cwd: command.cwd, env, detached: true, stdio: ['ignore', log, log] });
  closeSync(log);
  if (fence === null && child.pid !== undefined) groups.add(child.pid);
  const [code, signal] = (await once(child, 'exit')) as [number | null, string];
  return { ending: code ?? signal };
}

async function carryOut(order: Order): Promise<Result> {
  switch (order.do) {
    case 'fence':
      fence = new Fence(order.layout);
      await fence.build();
      return {};
    case 'route-sockets':
      fence?.routeSockets(order.routes);
      return {};
    case 'listen': {
      const handle = createServer().listen(order.port);
      await once(handle, 'listening');
      return { handle };
    }
    case 'connect': {
      // Otherwise this process reads from the socket until the hand-over is acknowledged, and drops a quick answer.
      const handle = connect(order.endpoint).pause();
      await once(handle, 'connect');
      return { handle };
    }
    case 'run':
      return run(order);
    case 'list-refusals':
      return { refusals: fence?.refusals ?? [] };
    case 'kill':
      return kill();
  }
}

const describe = (error: NodeJS.ErrnoException & { readonly stderr?: Buffer }): Result => ({
  error: String(error.stderr ?? '').trim() || error.message,
});

process.on('message', async ({ id, order }: { readonly id: number; readonly order: Order }) => {
  const { handle, ...reply } = await carryOut(order).catch(describe);
  process.send?.({ id, ...reply }, handle, {}, () => {
    if (order.do === 'listen') (handle as Server | undefined)?.close();
  });
});
for (const event of ['disconnect', 'SIGTERM', 'SIGHUP']) process.on(event, () => process.exit());
process.on('exit', killGroups);
// Node.js emits no `disconnect` while the hand-over of a socket is unacknowledged.
setInterval(() => process.connected || process.exit(), CHANNEL_CHECK_MS).unref();
