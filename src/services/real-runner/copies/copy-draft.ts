/** A copy while it is made. It takes the place of the previous copy only when it is complete. */
import { appendFileSync, cpSync, mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { attempt } from '../../../base/node/attempt.ts';
import { fileError, MEGABYTE } from '../../../base/node/input-file.ts';
import { namesIn } from '../../../base/node/optional-files.ts';
import { COPY_MANIFEST, type CopiedDatabase, type CopiedServer, type Copy, type CopyManifest, readCopy } from '../../definition/index.ts';
import {
  BEHIND_POOLER,
  cannotCopy,
  type DatabaseName,
  describePlace,
  MOST_SQL_BYTES,
  type Original,
  type ServerPlace,
} from '../../stores/index.ts';
import { abortable } from '../run/waiting.ts';

export interface CopySource extends Original {
  readonly kind: DatabaseName;
}

const NO_SERVER: CopiedServer = { databases: [], ports: [], socketPaths: [], settings: {}, passwords: [] };
const OWN_FILE = /^(\.gitignore|copy\.json|[a-z]+-\d+\.dump)$/;
const LIMIT_ADVICE = 'make a dump without the rows of its largest tables, and add --from FILE';

const remove = (path: string): void => rmSync(path, { recursive: true, force: true });

function explain({ name, place }: Pick<CopySource, 'name' | 'place'>, error: unknown): LightconeError {
  const { message, code, syscall = '' } = error as NodeJS.ErrnoException;
  const advice = /^(open|write)$/.test(syscall)
    ? 'make room on the disk'
    : /ECONN|ENOENT|ENOTFOUND|EAI_|timeout|ETIMEDOUT|closed/i.test(`${code} ${message}`)
      ? 'check that its server runs there'
      : 'name it with --from URL, and a login that may read all of it';
  if (/unsupported startup parameter/.test(message)) return explain({ name, place }, cannotCopy(BEHIND_POOLER));
  const reason = error instanceof LightconeError ? message : `${message || code}; ${advice}`;
  return new LightconeError('LC_ENVIRONMENT', `the database ${name} of ${describePlace(place)} was not copied: ${reason}`, {}, error);
}

export class CopyDraft {
  readonly folder: string;
  readonly #destination: string;
  readonly #earlier: Copy | undefined;
  #manifest: CopyManifest = { version: 1, servers: {} };

  /** With `keepsEarlier`, it begins as the copy that is at `destination`. Throws LC_FILE. */
  constructor(destination: string, keepsEarlier: boolean) {
    this.#destination = destination;
    this.folder = `${destination}.new`;
    for (const folder of [destination, this.folder]) {
      const foreign = namesIn(folder).find((name) => !OWN_FILE.test(name));
      if (foreign !== undefined) throw fileError(relative('.', folder), `would be replaced, but holds ${foreign}: move that away`);
    }
    remove(this.folder);
    mkdirSync(this.folder, { recursive: true, mode: 0o700 });
    writeFileSync(join(this.folder, '.gitignore'), '*\n');
    this.#earlier = attempt(() => readCopy(destination));
    const { folder: earlier, ...manifest } = (keepsEarlier ? this.#earlier : undefined) ?? {};
    if (earlier !== undefined) cpSync(earlier, this.folder, { recursive: true });
    this.change(manifest);
  }

  get manifest(): CopyManifest {
    return this.#manifest;
  }

  get kinds(): readonly DatabaseName[] {
    return Object.keys(this.#manifest.servers) as DatabaseName[];
  }

  serverOf(kind: DatabaseName): CopiedServer {
    return this.#manifest.servers[kind] ?? NO_SERVER;
  }

  change(fields: Partial<CopyManifest>): void {
    this.#manifest = { ...this.#manifest, ...fields };
    writeFileSync(join(this.folder, COPY_MANIFEST), `${JSON.stringify(this.#manifest, null, 2)}\n`, { mode: 0o600 });
  }

  changeServer(kind: DatabaseName, fields: Partial<CopiedServer>): void {
    this.change({ servers: { ...this.#manifest.servers, [kind]: { ...this.serverOf(kind), ...fields } } });
  }

  /** Within the fence, that place will lead to the copy. */
  addPlace(kind: DatabaseName, place: ServerPlace): void {
    const { ports, socketPaths } = this.serverOf(kind);
    this.changeServer(
      kind,
      'path' in place ? { socketPaths: [...new Set([...socketPaths, place.path])] } : { ports: [...new Set([...ports, place.port])] },
    );
  }

  removeDatabase(kind: DatabaseName, name: string): void {
    const { databases } = this.serverOf(kind);
    for (const each of databases) if (each.name === name && OWN_FILE.test(each.file)) remove(join(this.folder, each.file));
    this.changeServer(kind, { databases: databases.filter((each) => each.name !== name) });
  }

  /** Resolves with the sentences for the user. Rejects with LC_ENVIRONMENT, whose cause is the server's error. */
  async add(source: CopySource, signal: AbortSignal): Promise<readonly string[]> {
    const { kind, name, place } = source;
    const server = this.serverOf(kind);
    if (server.databases.some((each) => each.name === name))
      throw new LightconeError('LC_USAGE', `--from names two databases of ${kind} that are both called ${name}: leave one out`);
    const file = `${kind}-${1 + Math.max(0, ...server.databases.map((each) => Number(each.file.replace(/\D/g, ''))))}.dump`;
    let size = 0;
    const write = (piece: string | Buffer): void => {
      signal.throwIfAborted();
      size += Buffer.byteLength(piece);
      if (size > MOST_SQL_BYTES) throw cannotCopy(`its dump exceeds ${MOST_SQL_BYTES >> 20} MB: ${LIMIT_ADVICE}`);
      appendFileSync(join(this.folder, file), piece, { mode: 0o600 });
    };
    const {
      extensions = [],
      settings,
      passwords = [],
      notes,
    } = await abortable(source.dump({ write, signal }), signal).catch((error) => {
      remove(join(this.folder, file));
      signal.throwIfAborted();
      throw explain(source, error);
    });
    // The names of findings depend on which database is the main one, so a renewal keeps that.
    const sizeOf = (each: CopiedDatabase): number =>
      each.name === this.#earlier?.servers[kind]?.databases[0]?.name ? Number.MAX_VALUE : statSync(join(this.folder, each.file)).size;
    const databases = [...server.databases, { name, file, extensions }].sort((a, b) => sizeOf(b) - sizeOf(a));
    const isMain = databases[0]?.name === name;
    this.changeServer(kind, { databases, passwords: [...server.passwords, ...passwords], ...(isMain && settings && { settings }) });
    const isolation = Object.entries(settings ?? {}).flatMap(([key, level]) =>
      key.endsWith('transaction_isolation') ? `, isolation ${level}` : [],
    );
    const links = extensions
      .filter((each) => /_fdw$|^dblink$/.test(each))
      .map((each) => `The copy cannot reach other databases through ${each}.`);
    const amount = size < MEGABYTE ? `${Math.ceil(size / 1000)} kB` : `${(size / MEGABYTE).toFixed(1)} MB`;
    return [`Copied the database ${name} of ${describePlace(place)} (${kind}, ${amount}${isolation}).`, ...notes, ...links];
  }

  keep(): void {
    remove(this.#destination);
    renameSync(this.folder, this.#destination);
  }

  /** Does nothing after `keep`. */
  discard(): void {
    remove(this.folder);
  }
}
