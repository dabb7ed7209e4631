/**
 * The folder of the members that one machine runs: a subfolder for each, and `members.json` with their addresses. The addresses
 * stay the same from one start to the next.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { LightconeError } from '../../core/index.ts';
import { writeAtomicallySync } from '../../durable-write/index.ts';
import { FileLock } from '../../file-lock/index.ts';
import { hasMember } from '../member/index.ts';
import { addressOf, findFreePorts, isLoopback, urlOf } from './addresses.ts';
import { checkCertificate, type NewCluster, readTls, type ServerConfig, type ServerSettings } from './config.ts';

const LAYOUT_FILE = 'members.json';
/** A restored cluster starts above any revision that an earlier one can have reached, at 100,000 writes a second. */
const REVISIONS_PER_MS = 100;

export interface FolderOptions extends ServerSettings {
  readonly dir: string;
  /** For a folder that has members, an absent `nodes`, `host` or `port` means the same as before. */
  readonly nodes?: number | undefined;
  readonly host?: string | undefined;
  /** The first member's client port. Its peer port is the next, and so on. 0: any free ports. */
  readonly port?: number | undefined;
  readonly join?: readonly string[] | undefined;
  readonly restore?: string | undefined;
}

interface Place {
  readonly name: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
}

interface Layout {
  readonly format: 1;
  readonly places: readonly Place[];
  /** Kept until all founding members have run once, so that a start that was cut short can be completed. */
  readonly found?: NewCluster | undefined;
  /** Members on other machines. */
  readonly join: readonly string[];
}

const refuse = (message: string): LightconeError => new LightconeError('LC_USAGE', message);

function isLayout(value: Partial<Layout> | null): value is Layout {
  const isPlace = (place: Place): boolean => /^[\w.-]+$/.test(place?.name) && URL.canParse(place.clientUrl) && URL.canParse(place.peerUrl);
  return (
    value?.format === 1 &&
    Array.isArray(value.join) &&
    Array.isArray(value.places) &&
    value.places.length > 0 &&
    value.places.every(isPlace)
  );
}

function readLayout(dir: string): Layout | null {
  const path = join(dir, LAYOUT_FILE);
  if (!existsSync(path)) {
    const member = existsSync(dir) && [dir, ...readdirSync(dir).map((name) => join(dir, name))].find(hasMember);
    if (member) throw refuse(`${member} holds a member, but ${path} is missing: name the folder with that file, or put the file back`);
    return null;
  }
  const text = readFileSync(path, 'utf8').replace(/^\uFEFF/, '');
  try {
    const layout = JSON.parse(text) as Partial<Layout>;
    if (isLayout(layout)) return layout;
  } catch {
    // Reported below.
  }
  throw new LightconeError('LC_FILE', `${path} is damaged or of a later version: restore it from a copy, or update lightcone`, { path });
}

/** Two first starts at once would each found a cluster in the same folder. */
async function lockLayout(dir: string): Promise<FileLock> {
  mkdirSync(dir, { recursive: true, mode: 0o700 });
  return await FileLock.acquire(join(dir, LAYOUT_FILE), { inBackground: true }).catch((error) => {
    if (!(error instanceof LightconeError)) throw error;
    throw new LightconeError('LC_FILE', `${dir} is in use by process ${error.data.pid}: stop it, or choose another folder`, { path: dir });
  });
}

function writeLayout(dir: string, layout: Layout): void {
  const path = join(dir, LAYOUT_FILE);
  const text = `${JSON.stringify(layout, null, 2)}\n`;
  // A start must not need free space.
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return;
  writeAtomicallySync(path, (fd) => writeFileSync(fd, text), { temporary: `${path}.new` });
}

function checkHost(host: string, hasTls: boolean): void {
  if (host === '0.0.0.0' || host === '::')
    throw refuse(`the host ${host} cannot be told to others: give the name or address that they reach`);
  if (!URL.canParse(urlOf(host, 1, hasTls)) || /[/@?#\s]/.test(host)) throw refuse(`${JSON.stringify(host)} is not a host name or address`);
  if (!hasTls && !isLoopback(host))
    throw refuse(`the host ${host} is not a loopback address, so it needs mutual TLS: give a certificate, its key and their authority`);
}

function checkJoinUrls(urls: readonly string[], hasTls: boolean): void {
  for (const url of urls) {
    if (!/^https?:\/\/[^@]+$/.test(url) || !URL.canParse(url)) throw refuse('a member to join is a URL such as http://127.0.0.1:2379');
    if (url.startsWith('https:') !== hasTls) throw refuse(`${url} ${hasTls ? 'has no TLS' : 'has TLS'}: all members use it, or none`);
    checkHost(addressOf(url).host, hasTls);
  }
}

function portsFrom(first: number, count: number): number[] {
  if (first + count > 65_536) throw refuse(`port ${first} is too high: the members need ${count} ports from there on`);
  return Array.from({ length: count }, (_, at) => (first === 0 ? 0 : first + at));
}

async function newLayout(options: FolderOptions, defaults: { nodes: number; port: number }): Promise<Layout> {
  const { host = '127.0.0.1', join: others = [], restore, tls } = options;
  const nodes = options.nodes ?? (others.length > 0 ? 1 : defaults.nodes);
  checkHost(host, tls !== undefined);
  const ports = await findFreePorts(host, portsFrom(options.port ?? defaults.port, 2 * nodes));
  const suffix = others.length > 0 ? `-${randomBytes(2).toString('hex')}` : '';
  const places = Array.from({ length: nodes }, (_, at) => ({
    name: `n${at + 1}${suffix}`,
    clientUrl: urlOf(host, ports[2 * at] as number, tls !== undefined),
    peerUrl: urlOf(host, ports[2 * at + 1] as number, tls !== undefined),
  }));
  if (others.length > 0) return { format: 1, places, join: others };
  const found: NewCluster = {
    clusterId: String(randomBytes(8).readBigUInt64BE() >> 1n),
    members: places.map(({ name, peerUrl, clientUrl }, at) => ({ id: at + 1, name, peerUrl, clientUrls: [clientUrl], learner: false })),
    restore: restore === undefined ? undefined : { file: resolve(restore), revision: Date.now() * REVISIONS_PER_MS },
  };
  return { format: 1, places, found, join: [] };
}

/** Client ports may move. The other members know the peer addresses, so these stay. */
async function reuseLayout(layout: Layout, options: FolderOptions): Promise<Layout> {
  const { dir, nodes = layout.places.length, port, tls, restore } = options;
  const { peerUrl } = layout.places[0] as Place;
  const { host } = addressOf(peerUrl);
  if (restore !== undefined && resolve(restore) !== layout.found?.restore?.file)
    throw refuse(`${dir} holds a store already, and nothing is overwritten: restore into a new folder`);
  if (nodes !== layout.places.length)
    throw refuse(`${dir} holds ${layout.places.length} members, not ${nodes}: to add one, let it join from another folder`);
  if ((options.host ?? host) !== host || peerUrl.startsWith('https:') !== (tls !== undefined))
    throw refuse(
      `the members of ${dir} are at ${peerUrl}: give that host, with TLS only if it has https, or restore a backup into a new folder`,
    );
  const ports = port ? portsFrom(port, 2 * nodes) : [];
  const places = layout.places.map((place, at) =>
    port ? { ...place, clientUrl: urlOf(host, ports[2 * at] as number, tls !== undefined) } : place,
  );
  await findFreePorts(
    host,
    places.flatMap((place) => [addressOf(place.clientUrl).port, addressOf(place.peerUrl).port]),
  );
  return { ...layout, places, join: options.join?.length ? options.join : layout.join };
}

/** Without any member's data, a layout is kept only for what it says must happen: a restore, or joining others. */
function isReusable({ places, found, join: others }: Layout, { dir, join: asked = [], restore }: FolderOptions): boolean {
  if (places.some(({ name }) => hasMember(join(dir, name)))) return true;
  if (restore !== undefined || (found !== undefined && asked.length > 0)) return false;
  if (found !== undefined) return found.restore !== undefined;
  if (asked.length + others.length > 0) return true;
  const advice = 'if the store has members elsewhere, join one of them; if not, restore a backup, or begin an empty store in a new folder';
  throw refuse(`the members of ${dir} have lost their folders: ${advice}`);
}

export class ClusterFolder {
  readonly #options: FolderOptions;
  #layout: Layout;
  #lock: FileLock | undefined;

  /** Reads the folder or lays it out, and checks that the members can start. */
  static async open(given: FolderOptions, defaults: { nodes: number; port: number }): Promise<ClusterFolder> {
    const options = { ...given, dir: resolve(given.dir) };
    if (options.tls) readTls(options.tls);
    checkJoinUrls(options.join ?? [], options.tls !== undefined);
    let lock: FileLock | undefined;
    try {
      lock = await lockLayout(options.dir);
      const old = readLayout(options.dir);
      const layout = old && isReusable(old, options) ? await reuseLayout(old, options) : await newLayout(options, defaults);
      if (options.tls) checkCertificate(options.tls, addressOf((layout.places[0] as Place).peerUrl).host);
      writeLayout(options.dir, layout);
      return new ClusterFolder(options, layout, lock);
    } catch (error) {
      lock?.release();
      const { code, path = options.dir } = error as NodeJS.ErrnoException;
      if (error instanceof LightconeError || code === undefined) throw error;
      throw new LightconeError(code === 'ENOSPC' ? 'LC_DISK_FULL' : 'LC_FILE', `${path} cannot be used (${code}): choose another folder`, {
        path,
      });
    }
  }

  private constructor(options: FolderOptions, layout: Layout, lock: FileLock) {
    this.#lock = lock;
    this.#options = options;
    this.#layout = layout;
  }

  get dir(): string {
    return this.#options.dir;
  }

  get places(): readonly Place[] {
    return this.#layout.places;
  }

  configOf(place: Place): ServerConfig {
    const { dir, join: mustBelongTo, tls, electionTimeoutMs, quotaBytes, keepRevisions } = this.#options;
    const { found, places, join: elsewhere } = this.#layout;
    const others = [...places.filter((other) => other !== place).map(({ clientUrl }) => clientUrl), ...elsewhere];
    const origin = found ? { found } : { join: others };
    return { ...place, dir: join(dir, place.name), origin, mustBelongTo, tls, electionTimeoutMs, quotaBytes, keepRevisions };
  }

  close(): void {
    this.#lock?.release();
    this.#lock = undefined;
  }

  /** From now on, a member without its folder joins as a new one. */
  markFounded(): void {
    if (this.#layout.found === undefined) return;
    this.#layout = { ...this.#layout, found: undefined };
    writeLayout(this.dir, this.#layout);
  }
}
