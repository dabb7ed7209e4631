/** A workload of one's own on a service of one's own: what clients ask, and the model that judges the answers. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineModel } from 'lightcone/checkers';
import { defineScenario } from 'lightcone/scenario';
import { defineSystem, type RunningSystem, type ScenarioOptions, type StartContext } from 'lightcone/systems';
import { defineWorkload } from 'lightcone/workloads';

export const account = defineModel({
  name: 'account',
  initial: 0,
  step(balance, { f, value }: { f: string; value: number }) {
    if (f === 'balance') return { answer: balance };
    if (f === 'deposit') return { state: balance + value };
    return balance < value ? { answer: false } : { state: balance - value, answer: true };
  },
});

const accounts = defineWorkload({
  name: 'accounts',
  model: account,
  ask({ random, reads }) {
    if (reads()) return { f: 'balance' };
    return { f: random.below(2) === 0 ? 'deposit' : 'withdraw', value: random.between(1, 5) };
  },
  last: () => [{ f: 'balance' }],
});

const scenario = (name: string, mode: string) => (options: ScenarioOptions) =>
  defineScenario({
    name,
    target: 'accounts',
    nodes: options.nodes,
    seed: options.seed,
    durationMs: options.durationMs,
    faults: [],
    workload: { kind: 'accounts', clients: 4, operations: 100_000, ratePerSecond: 200, readShare: 0.3 },
    settings: { mode },
  });

export default defineSystem({
  name: 'accounts',
  about: 'one account behind HTTP that must never be overdrawn',
  requires: [],
  capabilities: { workloads: { accounts: 'linearizable' }, faults: ['pause', 'delay'], nodes: [1, 1] },
  workloads: [accounts],
  scenarios: { default: scenario('default', '--careful'), careless: scenario('careless', '--careless') },
  start,
});

async function start({ nodes, directory, settings, ports, links, processes }: StartContext): Promise<RunningSystem> {
  const [node = 'n1'] = nodes;
  const port = await ports.take();
  const ask = async (url: string, timeoutMs: number) =>
    (await fetch(url, { signal: AbortSignal.timeout(timeoutMs) })).json() as Promise<number | boolean>;
  const startNode = async (): Promise<void> => {
    const args = [join(import.meta.dirname, 'service.ts'), String(port), String(settings.mode)];
    await processes.spawn({
      owner: node,
      command: process.execPath,
      args,
      cwd: join(directory, node),
      logFile: join(directory, node, 'service.log'),
    });
  };
  await startNode();
  return {
    version: '1',
    startNode,
    async client({ name, timeoutMs }) {
      const link = await links.open({ from: name, to: node, target: { host: '127.0.0.1', port } });
      return {
        // An error tells nothing of the account: the outcome is unknown.
        invoke: async ({ f, value = '' }) =>
          ask(`http://${link.host}:${link.port}/${f}/${value}`, timeoutMs).then(
            (answer) => ({ outcome: 'ok', value: answer }),
            () => ({ outcome: 'info', code: 'UNREACHABLE' }),
          ),
        close: async () => {},
      };
    },
    async ready(timeoutMs) {
      const endMs = performance.now() + timeoutMs;
      while ((await ask(`http://127.0.0.1:${port}/balance`, 500).catch(() => null)) === null) {
        if (performance.now() > endMs) throw new Error(`${node} does not serve`);
        await sleep(50);
      }
    },
    beliefs: async () => [],
    wipe: async () => {},
    stop: () => processes.stop(node, 1000),
  };
}
