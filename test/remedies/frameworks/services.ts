/**
 * A small shop in each framework. `POST /buy` and the other operations have a race, and `POST /buy_lock` is the same operation with the
 * advice for the cell `lock` applied. A fix that is a setting is turned on by the variable FIX.
 */
import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { installLocked } from '../../frameworks/install.ts';

export type Fix = 'lock' | 'compute' | 'isolation' | 'statement' | 'upsert' | 'index' | 'immediate';

export interface Service {
  readonly framework: string;
  readonly store: 'postgres' | 'mongodb' | 'sqlite';
  readonly folder: string;
  readonly command: string;
  /** Throws with the reason if the framework cannot be installed. */
  install(folder: string): void;
  /** For each fix, the call that the advice has to name and that the service's source has to contain. */
  readonly calls: { readonly [fix in Fix]?: string };
  /** A fix that Lightcone only suggests for this framework, but tries for the others. */
  readonly untried?: Fix;
}

/** Runs the command unless the path `result` exists. */
const runOnce = (result: string, command: string) => (cwd: string) => {
  if (!existsSync(join(cwd, result))) execSync(command, { cwd, stdio: 'pipe' });
};

const needsPackages =
  (...names: readonly string[]) =>
  (): void => {
    const missing = names.filter((name) => !existsSync(`/usr/share/doc/${name}`));
    if (missing.length > 0) throw new Error(`Install Debian's packages ${missing.join(' ')}.`);
  };

const inPython = (framework: string, store: Service['store'], calls: Service['calls']): Service => ({
  framework,
  store,
  calls,
  folder: 'python',
  command: `.venv/bin/python -B with_${framework.toLowerCase()}.py`,
  install: runOnce('.venv/bin/django-admin', '/usr/bin/python3 -m venv .venv && .venv/bin/pip install -r requirements.txt'),
});

const inNode = (framework: string, store: Service['store'], calls: Service['calls']): Service => ({
  framework,
  store,
  calls,
  folder: 'node',
  command: `${process.execPath} with-${framework.toLowerCase()}.js`,
  install: (folder) => installLocked(pathToFileURL(`${folder}/`)),
});

const sqlCalls = (lock: string, compute: string, isolation: string, statement: string, upsert: string): Service['calls'] => ({
  lock,
  compute,
  isolation,
  statement,
  upsert,
});

// biome-ignore format: a table
export const SERVICES: readonly Service[] = [
  inPython('Django', 'postgres', sqlCalls('.select_for_update()', 'F(', 'cursor().execute(', 'cursor().execute(', 'get_or_create(')),
  inPython('Django', 'sqlite', { immediate: '"transaction_mode": "IMMEDIATE"' }),
  inPython('SQLAlchemy', 'postgres',
    sqlCalls('.with_for_update()', 'Item.stock - 1', '{"isolation_level": "SERIALIZABLE"}', 'execute(text(', '.on_conflict_do_nothing()')),
  inPython('SQLAlchemy', 'sqlite', { immediate: 'exec_driver_sql(' }),
  { framework: 'Active Record', store: 'postgres', folder: 'active-record', command: 'ruby shop.rb',
    install: needsPackages('ruby-activerecord', 'ruby-pg', 'ruby-webrick'),
    calls: sqlCalls('.lock', 'update_counters(', 'isolation: :serializable', 'connection.execute(', '.insert(') },
  { framework: 'Eloquent', store: 'postgres', folder: 'eloquent', command: 'php -S 127.0.0.1:$PORT index.php',
    install: needsPackages('php-cli', 'php-pgsql', 'php-illuminate-database'),
    calls: sqlCalls('->lockForUpdate()', '->increment(', 'DB::statement(', 'DB::statement(', 'insertOrIgnore(') },
  inNode('Prisma', 'postgres',
    sqlCalls('tx.$queryRaw', '{ increment:', "{ isolationLevel: 'Serializable' }", 'tx.$executeRaw', 'skipDuplicates: true')),
  inNode('Drizzle', 'postgres',
    sqlCalls(".for('update')", 'sql`', "{ isolationLevel: 'serializable' }", 'tx.execute(', '.onConflictDoNothing()')),
  inNode('TypeORM', 'postgres',
    sqlCalls("lock: { mode: 'pessimistic_write' }", 'increment(', "transaction('SERIALIZABLE'", 'manager.query(', '.orIgnore()')),
  inNode('Sequelize', 'postgres',
    sqlCalls('lock: true', 'increment(', "{ isolationLevel: 'SERIALIZABLE' }", 'sequelize.query(', 'ignoreDuplicates: true')),
  inNode('Knex', 'postgres',
    sqlCalls('.forUpdate()', '.increment(', "{ isolationLevel: 'serializable' }", 'trx.raw(', '.onConflict().ignore()')),
  inNode('Mongoose', 'mongodb', { compute: 'updateOne(', index: 'chema.index(' }),
  { framework: 'Hibernate', store: 'postgres', folder: 'hibernate',
    command: 'java -XX:TieredStopAtLevel=1 -cp "target:target/dependency/*" Shop',
    install(folder) {
      runOnce('target/dependency', 'mvn -B -q dependency:copy-dependencies')(folder);
      execSync('javac -proc:none -cp "target/dependency/*" -d target Shop.java', { cwd: folder, stdio: 'pipe' });
    },
    calls: { lock: 'LockModeType.PESSIMISTIC_WRITE', compute: 'executeUpdate()', isolation: 'hibernate.connection.isolation',
      index: '@UniqueConstraint', upsert: 'on conflict do nothing' },
    // JDBC sends BEGIN in one batch with the first query, so a trial cannot add a statement between them.
    untried: 'isolation' },
  { framework: 'GORM', store: 'postgres', folder: 'gorm', command: 'target/shop',
    install: (cwd) => void execSync('go build -buildvcs=false -o target/shop .', { cwd, stdio: 'pipe' }),
    calls: sqlCalls('clause.Locking{Strength: "UPDATE"}', 'gorm.Expr(', 'sql.LevelSerializable',
      'tx.Exec(', 'OnConflict{DoNothing: true}') },
];
