/** Real servers that a test configures itself, in a folder with certificates, and `lightcone watch` on them. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run } from '../../src/cli/index.ts';
import { recordingIo } from '../../src/cli/testing.ts';
import { binariesOf, findBinary, systemNamed } from '../../src/clusters/adapters/index.ts';
import {
  loopbackPorts,
  type ManagedProcess,
  managedProcesses,
  type RunProcesses,
  type SpawnOptions,
} from '../../src/clusters/nemesis/index.ts';
import { type Observation, readRecording } from '../../src/production/watch/index.ts';
import { hasOpenssl, makeCertificates } from './own-certificates.ts';

export const lacks = (system: string): boolean => !hasOpenssl || systemNamed(system).requires.some((each) => findBinary(each) === null);
export const binary = (system: string, name: string): string => binariesOf(systemNamed(system))(name);

/** A section `tls` with which these servers can be reached. */
export const tls = { caFile: 'ca.pem', certificateFile: 'client.pem', keyFile: 'client.key' };

export class OwnServers {
  readonly folder = mkdtempSync(join(tmpdir(), 'lightcone-servers-'));
  readonly ports = loopbackPorts();
  readonly processes: RunProcesses;
  readonly #watch = recordingIo();
  #watching: Promise<number> | null = null;

  constructor() {
    for (const name of ['run', 'seen']) mkdirSync(this.path(name));
    this.processes = managedProcesses({ directory: this.path('run') });
    makeCertificates(this.folder);
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** Returns the path. */
  write(name: string, ...lines: readonly string[]): string {
    writeFileSync(this.path(name), `${lines.join('\n')}\n`);
    return this.path(name);
  }

  /** PostgreSQL refuses to run as root, and wants to own its key. */
  giveToPostgres(): void {
    if (process.getuid?.() === 0) execFileSync('chown', ['-R', 'postgres', this.folder]);
  }

  /** The words of `line` are the arguments. */
  start(owner: string, command: string, line: string, more: Partial<SpawnOptions> = {}): Promise<ManagedProcess> {
    const args = line.split(/\s+/).filter((word) => word !== '');
    return this.processes.spawn({ owner, command, args, cwd: this.folder, logFile: this.path(`${owner}.log`), ...more });
  }

  #configuration(name: string, cluster: object): readonly string[] {
    return ['--config', this.write(name, JSON.stringify({ watch: 1, everyMs: 200, timeoutMs: 2000, clusters: { c: cluster } }))];
  }

  /** The exit code and the last line of `watch --once`, for a cluster of a configuration or for arguments. */
  async once(what: object | string[]): Promise<string> {
    const io = recordingIo();
    const code = await run(['watch', '--once', ...(Array.isArray(what) ? what : this.#configuration('once.json', what))], io);
    return `${code} ${io.outText().trim().split('\n').at(-1)}${io.errText()}`;
  }

  /** Watches until `end`. */
  watch(cluster: object): void {
    this.#watching = run(['watch', '--record', this.path('seen'), ...this.#configuration('watch.json', cluster)], this.#watch);
  }

  seen(): readonly Observation[] {
    return readRecording(this.path('seen')).observations;
  }

  /** Through how many servers the canary has read a number that it wrote. */
  showingCanary(): number {
    const done = this.seen().flatMap(({ operations = [] }) => operations.filter(({ outcome }) => outcome === 'ok'));
    const written = done.flatMap(({ f, value }) => (f === 'write' ? [value] : []));
    return new Set(done.flatMap(({ f, value, node }) => (f === 'read' && written.includes(value) ? [node] : []))).size;
  }

  async end(): Promise<void> {
    this.#watch.interrupt();
    await this.#watching;
    await this.processes.stopAll(500);
    await this.ports.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
