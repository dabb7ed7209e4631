/** One start of a program on real processes: fresh databases, the stubs of its hosts, and all instances at once. */
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Random } from '../../../src/base/core/index.ts';
import type { HostStub } from '../../../src/services/definition/index.ts';
import { accepts, HOST } from '../../../src/services/key-value-check/testing.ts';
import { parseBody } from '../../../src/services/simulated-runner/testing.ts';
import type { HostRequest } from '../../../src/services/wire/index.ts';
import type { FreshDatabases, Machine } from './machine.ts';
import type { Program } from './program.ts';

interface Instance {
  readonly name: string;
  readonly service: string;
  readonly entry: string;
  readonly port: number | null;
}

const LISTEN_MS = 120_000;
const POLL_MS = 20;
const LAST_CHARACTERS = 10_000;

/** The end of a log, without the errors that the service has handled. */
const uncaughtErrorIn = (logFile: string): string =>
  readFileSync(logFile, 'utf8')
    .replace(/^handled: .*\n/gm, '')
    .slice(-LAST_CHARACTERS);

export class Deployment {
  readonly state: unknown;
  readonly urls: { [service: string]: string[] } = {};
  readonly hosts: { [origin: string]: HostRequest[] } = {};
  /** Why the first instance that ended by itself did so. */
  crash: string | null = null;
  readonly #machine: Machine;
  readonly #program: Program;
  readonly #instances: Instance[] = [];
  readonly #stubs: Server[] = [];
  /** By origin in the definition. */
  readonly #localOrigins = new Map<string, string>();
  #isStopping = false;

  constructor(machine: Machine, program: Program) {
    this.#machine = machine;
    this.#program = program;
    this.state = program.state?.();
  }

  /** Resolves when all instances listen, or one has crashed. */
  async start(folder: string, databases: FreshDatabases, random: Random): Promise<void> {
    const { hosts = {}, services, env = {} } = this.#program;
    for (const [origin, stub] of Object.entries(hosts)) await this.#startStub(origin, stub, random);
    for (const [service, { entry, nodes = 1, port = 8080 }] of Object.entries(services)) {
      const ports = await Promise.all(Array.from({ length: nodes }, () => (port === null ? null : this.#machine.ports.take())));
      this.#instances.push(...ports.map((own, i) => ({ name: `${service}-${i + 1}`, service, entry: join(folder, entry), port: own })));
      this.urls[service] = ports.flatMap((own) => (own === null ? [] : [`http://${HOST}:${own}`]));
      if (port !== null) this.#localOrigins.set(`http://${service}:${port}`, `http://${HOST}:${ports[0]}`);
    }
    const local = Object.fromEntries(Object.entries(env).map(([name, origin]) => [name, this.#localOrigin(origin)]));
    await Promise.all(this.#instances.map((instance) => this.#spawn(instance, { ...local, ...databases.env })));
    const endMs = performance.now() + LISTEN_MS;
    for (const { name, port } of this.#instances)
      while (port !== null && this.crash === null && !(await accepts(port))) {
        if (performance.now() > endMs) throw new Error(`${name} does not listen`);
        await sleep(POLL_MS);
      }
  }

  #localOrigin(origin: string): string {
    const local = this.#localOrigins.get(origin);
    if (local === undefined) throw new Error(`${origin} in \`env\` is neither one of \`hosts\` nor a service`);
    return local;
  }

  async #startStub(origin: string, stub: HostStub, random: Random): Promise<void> {
    const requests: HostRequest[] = [];
    const server = createServer(async (incoming, outgoing) => {
      const { method = 'GET', url: path = '/' } = incoming;
      const body = await text(incoming).catch(() => null);
      if (body === null) return;
      const headers = incoming.headers as HostRequest['headers'];
      const response = await stub(new Request(origin + path, { method, headers, body: body || null }), { state: this.state, random });
      const [{ status }, answer] = [response, await response.text()];
      requests.push({ method, path, headers, body: parseBody(body), status, answer: parseBody(answer), lost: false });
      outgoing.setHeaders(response.headers).writeHead(status).end(answer);
    });
    this.#stubs.push(server);
    await once(server.listen(0, HOST), 'listening');
    this.hosts[origin] = requests;
    this.#localOrigins.set(origin, `http://${HOST}:${(server.address() as AddressInfo).port}`);
  }

  async #spawn({ name, entry, port }: Instance, shared: { readonly [name: string]: string }): Promise<void> {
    const { directory, processes } = this.#machine;
    const logFile = join(directory, `${name}.log`);
    rmSync(logFile, { force: true });
    const env = port === null ? shared : { ...shared, PORT: String(port) };
    const child = await processes.spawn({ owner: name, command: process.execPath, args: [entry], cwd: directory, env, logFile });
    void child.exited.then(({ code }) => {
      if (!this.#isStopping) this.crash ??= `${name} exited with ${code}: ${uncaughtErrorIn(logFile)}`;
    });
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    await Promise.all(this.#instances.map(({ name }) => this.#machine.processes.kill(name)));
    for (const server of this.#stubs) server.close().closeAllConnections();
  }
}
