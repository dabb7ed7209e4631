/** Runs in the agent, within its new namespaces: makes every address local, and replaces the files that would lead out. */

import { execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { attempt } from '../../../base/node/attempt.ts';
import { ADDRESS_OF_ALL_NAMES, answerQuery } from './dns.ts';
import type { FenceLayout, SocketRoute } from './orders.ts';
import { listRefusals, noteRefusals, type Refusal } from './refusals.ts';

/** Of Debian, Fedora, Alpine and SUSE. Some clients read no variable of the environment. */
const CERTIFICATE_BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/cert.pem',
  '/etc/ssl/ca-bundle.pem',
];
/** Resolvers give no addresses to a machine that has only loopback. */
const NETWORK = `link set lo up\naddress add ${ADDRESS_OF_ALL_NAMES}/32 dev lo\nroute add local 0.0.0.0/0 dev lo\n`;
const MOST_MOUNTS = 4;

const realPathOf = (path: string): string | undefined => attempt(() => realpathSync(path));
const isSocket = (path: string): boolean => attempt(() => statSync(path).isSocket()) === true;

/** The socket's server may end or restart during `mount`. Throws if the socket is there and stays uncovered. */
export function coverSocket(path: string, mount: () => void): void {
  for (let tries = 1; isSocket(path); tries++) {
    try {
      mount();
      return;
    } catch (error) {
      if (tries >= MOST_MOUNTS && isSocket(path)) throw error;
    }
  }
}

export class Fence {
  readonly #layout: FenceLayout;
  #copies = 0;

  /** Throws outside new namespaces, where its methods would change the user's own system. */
  constructor(layout: FenceLayout) {
    if (process.ppid !== 1 || readlinkSync('/proc/self/ns/pid') === layout.outerNamespace) throw new Error('the namespaces are missing');
    this.#layout = layout;
  }

  async build(): Promise<void> {
    const { tools, hostname, firstPid, certificate, unknownNames, replicaNames } = this.#layout;
    execFileSync(tools.ip, ['-batch', '-'], { input: NETWORK, stdio: 'pipe' });
    noteRefusals(tools.nft);
    const resolverFile = realPathOf('/etc/resolv.conf');
    this.#replaceRunFolder();
    if (resolverFile !== undefined) this.#replaceFile(resolverFile, 'nameserver 127.0.0.1\n');
    // Other sources of names ask daemons outside the fence.
    const sources = attempt(() => readFileSync('/etc/nsswitch.conf', 'utf8')) ?? '';
    if (/^hosts:(?!\s*files\s+dns\s*$)/m.test(sources))
      this.#replaceFile('/etc/nsswitch.conf', sources.replace(/^hosts:.*/m, 'hosts: files dns'));
    for (const bundle of new Set(CERTIFICATE_BUNDLES.flatMap((path) => realPathOf(path) ?? []))) this.#mount('--bind', certificate, bundle);
    // Some kernels and containers forbid these two, which only keep instances apart.
    attempt(() => execFileSync('hostname', [hostname], { stdio: 'ignore' }));
    attempt(() => writeFileSync('/proc/sys/kernel/ns_last_pid', String(firstPid)));
    const dns = createSocket('udp4', (query, { port, address }) => {
      const answer = answerQuery(query, (name) => !unknownNames.includes(name), replicaNames);
      if (answer !== null) dns.send(answer, port, address, () => undefined);
    });
    await once(dns.bind(53, '127.0.0.1'), 'listening');
  }

  get refusals(): readonly Refusal[] {
    return listRefusals(this.#layout.tools.nft);
  }

  /** Ends every process of the namespace but the first and the agent. */
  killAll(): void {
    attempt(() => process.kill(-1, 'SIGKILL'));
  }

  /** Whether a process other than these two is left. */
  get hasProcesses(): boolean {
    return readdirSync('/proc').some((name) => Number(name) > 1 && Number(name) !== process.pid);
  }

  routeSockets(routes: readonly SocketRoute[]): void {
    for (const { path: given, target } of routes) {
      const path = given.replace(/^\/var\/run\//, '/run/');
      if (realPathOf(path)?.startsWith(`${this.#layout.folder}/`) === true) continue;
      if (isSocket(path)) coverSocket(path, () => this.#mount('--bind', target ?? '/dev/null', path));
      else if (target !== null && path.startsWith('/run/')) {
        mkdirSync(dirname(path), { recursive: true });
        rmSync(path, { force: true });
        symlinkSync(target, path);
      }
    }
  }

  #mount(...args: readonly string[]): void {
    execFileSync(this.#layout.tools.mount, ['--no-mtab', ...args], { stdio: 'pipe' });
  }

  #replaceFile(path: string, content: string): void {
    if (path.startsWith('/run/')) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, content);
      return;
    }
    const copy = join(this.#layout.folder, `file-${this.#copies++}`);
    writeFileSync(copy, content);
    this.#mount('--bind', copy, path);
  }

  /** Most servers have their sockets below /run. The new one has the links and the top folders of the old one, without their contents. */
  #replaceRunFolder(): void {
    const draft = join(this.#layout.folder, 'run');
    mkdirSync(draft);
    this.#mount('-t', 'tmpfs', 'tmpfs', draft);
    for (const entry of readdirSync('/run', { withFileTypes: true })) {
      if (entry.isSymbolicLink()) symlinkSync(readlinkSync(join('/run', entry.name)), join(draft, entry.name));
      else if (entry.isDirectory()) mkdirSync(join(draft, entry.name));
    }
    for (const folder of this.#layout.keptFolders.filter((path) => path.startsWith('/run/') && existsSync(path))) {
      const place = join(draft, folder.slice('/run/'.length));
      mkdirSync(place, { recursive: true });
      this.#mount('--rbind', folder, place);
    }
    this.#mount('--rbind', draft, '/run');
  }
}
