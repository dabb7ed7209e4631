/** What one run has learned about the users and the database names with which its services log in to one server. */
import { LightconeError } from '../../../../base/core/index.ts';
import { adviseSetting, quoteName, type ServerSetting } from '../../runtime/advice.ts';
import { type Life, stopRun } from '../../runtime/process/life.ts';

export interface LoginsOptions {
  /** As in the program's `databases`. */
  readonly server: string;
  /** The database that a server has from the start. */
  readonly usualDatabase: string;
  /** The `databases` of its `servers`. */
  readonly listed: readonly string[];
  /** The run is that of the `setup`, whose only process counts as a service. */
  readonly isSetup: boolean;
}

export class Logins {
  /** The users that the server has rejected. They log in as its administrator. */
  readonly rejectedUsers = new Set<string>();
  readonly #options: LoginsOptions;
  readonly #defaultDatabase: string;
  /** The one name that the server lacks, and that leads to the default database. */
  #alias: string | null = null;
  /** The databases that services have used under their real names. */
  readonly #used = new Set<string>();
  /** The database to which the test's own queries went first, if they named none. */
  #queried: string | null = null;

  constructor(options: LoginsOptions) {
    this.#options = options;
    this.#defaultDatabase = options.listed[0] ?? options.usualDatabase;
  }

  isAlias(name: string): boolean {
    return name === this.#alias;
  }

  /** The database that a login with this name gets. */
  resolve(name: string): string {
    return this.isAlias(name) ? this.#defaultDatabase : name;
  }

  /** The server lacks this database. Returns true if the name now leads to the default database. Ends the run if that is unsafe. */
  addAlias(life: Life, name: string): boolean {
    // It has been dropped, or a replica has yet to hear of it.
    if (name === this.#defaultDatabase || this.#used.has(name) || this.#options.listed.includes(name)) return false;
    if (this.isAlias(name)) return true;
    if (!this.#isService(life)) return false;
    if (this.#alias !== null) this.demandDatabases(life, [this.#alias, name], 'only one such name can lead to the default database');
    else this.#alias = name;
    this.#refuseMerging(life);
    return this.isAlias(name);
  }

  /** A process has logged in to this database, or sent it a command. */
  noteUse(life: Life, name: string): void {
    if (this.isAlias(name) || this.#used.has(name) || !this.#isService(life)) return;
    this.#used.add(name);
    this.#refuseMerging(life);
    if (this.#queried !== null && this.#databaseOfServices() !== this.#queried) this.#refuseQueries();
  }

  /** The database for a query of the test that names none. It is the one that the services use. Throws LC_USAGE if that is unclear. */
  databaseOfQueries(): string {
    const name = this.#databaseOfServices();
    if (name === null) throw this.#refuseQueries();
    this.#queried ??= name;
    return name;
  }

  /** Ends the run with the setting that creates these databases. */
  demandDatabases(life: Life, names: readonly string[], reason: string): void {
    const { server, listed } = this.#options;
    const what = `${life.name} uses the database ${names.map(quoteName).join(' and ')}, which ${server} does not have, and ${reason}`;
    this.#stop(what, 'databases', [...listed, ...names]);
  }

  /** A process writes to a database whose tables the comparison watches only if it is the default one. Ends the run if it is not. */
  demandDefault(life: Life, name: string): void {
    if (name === this.#defaultDatabase || life.root.main === null) return;
    const names = [...new Set([name, ...this.#options.listed])];
    this.#stop(`${life.name} keeps tables in the server's own database ${quoteName(name)}`, 'databases', names);
  }

  /** Ends the run with the setting that creates this user. */
  demandUser(life: Life, name: string): void {
    this.#stop(`a statement of ${life.name} names the user ${quoteName(name)}, which ${this.#options.server} does not have`, 'users', [
      name,
    ]);
  }

  #isService(life: Life): boolean {
    return life.root.main !== null || this.#options.isSetup;
  }

  /** The usual database is exempt, because services log in to it for administration. */
  #refuseMerging(life: Life): void {
    if (this.#alias === null || this.#defaultDatabase === this.#options.usualDatabase || !this.#used.has(this.#defaultDatabase)) return;
    this.demandDatabases(life, [this.#alias], `the default database ${quoteName(this.#defaultDatabase)} is in use under its own name`);
  }

  /** Null: the services use only databases that the definition does not list, and the choice is unclear. */
  #databaseOfServices(): string | null {
    const { listed, usualDatabase } = this.#options;
    const unlisted = [...this.#used].filter((name) => !listed.includes(name) && name !== usualDatabase);
    const usesDefault = this.#alias !== null || this.#used.has(this.#defaultDatabase) || listed.some((name) => this.#used.has(name));
    if (usesDefault || unlisted.length === 0) return this.#defaultDatabase;
    return listed.length === 0 && unlisted.length === 1 ? (unlisted[0] as string) : null;
  }

  #refuseQueries(): LightconeError {
    const { server, listed } = this.#options;
    const used = [...this.#used];
    const looksAt = quoteName(this.#queried ?? this.#defaultDatabase);
    const what = `the test's queries go to the database ${looksAt} of ${server}, but the services use ${used.map(quoteName).join(' and ')}`;
    return this.#stop(what, 'databases', [...new Set([...used, ...listed])]);
  }

  #stop(problem: string, field: ServerSetting['field'], names: readonly string[]): LightconeError {
    const { server } = this.#options;
    const { text, setting } = adviseSetting(`${problem}: add`, { server, field, names });
    return stopRun(new LightconeError('LC_USAGE', text, { database: server, setting }));
  }
}
