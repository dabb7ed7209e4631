import { afterAll, describe, expect, it } from 'vitest';
import { incident, runScript, serving, writeService } from '../../testing/scripts.ts';
import { createFolder } from '../../testing.ts';

afterAll(createFolder());

const REPLACE = "cluster.on('exit', (worker, code, signal) => { console.log('lost', worker.id, code ?? signal); cluster.fork(); });";

/** Two workers, which answer with their numbers and close the connection. */
const clustered = (handle = '', primary = REPLACE): URL =>
  writeService(`import cluster from 'node:cluster';
    if (cluster.isPrimary) { cluster.fork(); cluster.fork(); ${primary} }
    else { ${serving(`response.setHeader('connection', 'close'); ${handle}; return 'worker ' + cluster.worker.id;`)} }`);

const hosts = { 'http://api.example': () => new Response('ok') };

describe('a fault', () => {
  it('kills the worker that it names, and the other serves on', async () => {
    const faults = [incident('kill-child', 'n1', 900, { options: { process: 'worker-1' } })];
    const { answers, lines, violation } = await runScript({ entry: clustered('', ''), nodes: 1 }, { faults, callsMs: [1000, 1100] });
    expect([violation, answers, lines]).toEqual([null, ['worker 2', 'worker 2'], ['0 n1/worker-1 is killed']]);
  });

  it('kills the worker that sends a request, before that arrives', async () => {
    const faults = [incident('kill-child', 'n1', 900, { options: { moment: 'before', request: 'call', skip: 1 } })];
    let requests = 0;
    const check = (context: { readonly hosts: { readonly [origin: string]: readonly unknown[] } }): void => {
      requests = context.hosts['http://api.example']?.length ?? 0;
    };
    const entry = clustered("await fetch('http://api.example')");
    const { answers, lines } = await runScript({ entry, nodes: 1, hosts, check }, { faults, callsMs: [1000, 1100] });
    const killed = answers[0] === 'worker 1' ? 2 : 1;
    expect(lines).toEqual([`1 n1/worker-${killed} is killed, before GET / arrives`, `1 lost ${killed} SIGKILL`]);
    expect(requests).toBe(1);
  });

  it('refuses a child that the node has never started', async () => {
    const faults = [incident('kill-child', 'n1', 900, { options: { process: 'worker2' } })];
    await expect(runScript({ entry: clustered(), nodes: 1 }, { faults })).rejects.toThrow(
      'n1 has started no child process "worker2"; its children are: worker-1, worker-2',
    );
  });

  it('pauses one worker, which answers afterwards', async () => {
    const faults = [incident('pause-child', 'n1', 900, { options: { process: 'worker-2' }, forMs: 2000 })];
    const entry = clustered("console.log('serves')");
    const { lines } = await runScript({ entry, nodes: 1 }, { faults, callsMs: [1000, 1100] });
    expect(lines.slice(0, 3)).toEqual(['0 n1/worker-2 stands still for 2000 ms', '1 [worker-1] serves', '2 [worker-2] serves']);
  });
});

describe('the end of a child', () => {
  const violationOf = async (entry: URL): Promise<string | null> => (await runScript({ entry, nodes: 1 }, {})).violation;

  it('is a crash if a worker throws, although the primary replaces it', async () => {
    expect(await violationOf(clustered("setTimeout(() => { throw new Error('broken'); })"))).toMatch(
      /^program-ended: n1\/worker-[12] ended by itself: Error: broken$/,
    );
  });

  it('is no crash if a worker fails fast, late in its start, while a host is away', async () => {
    const entry = writeService(`import cluster from 'node:cluster';
      if (cluster.isPrimary) { cluster.fork(); ${REPLACE} }
      else {
        await new Promise((resolve) => setTimeout(resolve, 1500));
        await fetch('http://api.example', { signal: AbortSignal.timeout(500) });
        ${serving()} }`);
    const partition = { fault: 'partition', shape: 'isolate', node: 'n1', atMs: 6200, forMs: 3000 } as const;
    const script = { faults: [incident('kill-child', 'n1', 5000), partition], callsMs: [3000] };
    const { violation, lines } = await runScript({ entry, nodes: 1, hosts }, script);
    expect([violation, lines]).toEqual([null, expect.arrayContaining(['7 lost 2 1'])]);
  });

  it('keeps the service down if each new worker exits again', async () => {
    const entry = writeService(`import cluster from 'node:cluster';
      if (cluster.isPrimary) { cluster.fork(); ${REPLACE} }
      else { if (cluster.worker.id > 1) setTimeout(() => process.exit(1), 8000); ${serving()} }`);
    const { violation } = await runScript({ entry, nodes: 1 }, { faults: [incident('kill-child', 'n1', 5000)] });
    expect(violation).toMatch(/^stays-down: .* a worker of n1 ends after each restart: process.exit: it ended itself with code 1$/);
  });

  it.each([REPLACE, ''])('explains a failed start, although the primary listens on another port (%#)', async (replace) => {
    const entry = writeService(`import cluster from 'node:cluster';
      if (cluster.isWorker) throw new Error('no client id');
      cluster.fork(); ${replace}
      (await import('node:net')).createServer().listen(9100);`);
    await expect(violationOf(entry)).rejects.toThrow(/cannot be started: n1\/worker-\d ended by itself: Error: no client id/);
  });

  it('is no crash if a worker exits with 0, or a forked job fails', async () => {
    const job = JSON.stringify(writeService("throw new Error('bad input')").pathname);
    expect(await violationOf(clustered('setTimeout(() => process.exit(0), 10)'))).toBeNull();
    expect(await violationOf(writeService(serving(`(await import('node:child_process')).fork(${job})`)))).toBeNull();
  });
});
