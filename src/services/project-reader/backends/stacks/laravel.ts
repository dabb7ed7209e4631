/** The usual layout of Laravel. */
import type { Variables } from '../../../definition/index.ts';
import { clientsIn, withMainDatabase } from '../clients.ts';
import { has, type Stack, stepsIn, textIn } from './stack.ts';

const DRIVERS = ['CACHE_STORE', 'CACHE_DRIVER', 'SESSION_DRIVER', 'QUEUE_CONNECTION', 'QUEUE_DRIVER', 'BROADCAST_DRIVER'];

export function readLaravel(folder: string, variables: Variables): Stack | null {
  if (!has(folder, 'artisan')) return null;
  // The usual config/database.php lists every kind of database, so only its default counts.
  const config = ['config/database.php', 'app/Config/database.php'].map((path) => textIn(folder, path)).join('\n');
  const fallback = /'default'\s*=>\s*(?:env\('DB_CONNECTION',\s*)?'(\w+)'/.exec(config)?.[1];
  const connection = variables.DB_CONNECTION || fallback || 'sqlite';
  const [main] = clientsIn(connection);
  const others = clientsIn(DRIVERS.map((name) => variables[name]).join(' '));
  const queue = variables.QUEUE_CONNECTION ?? variables.QUEUE_DRIVER ?? 'sync';
  const hasSeeds = has(folder, 'database/seeders/DatabaseSeeder.php') || has(folder, 'database/seeds/DatabaseSeeder.php');
  // Before Laravel 9, `migrate` does not create the file.
  const withFile = main === undefined ? ['touch database/database.sqlite && php artisan migrate --force'] : [];
  return {
    name: 'Laravel',
    // Without `--no-reload`, the server would drop the variables of the definition.
    starts: ['php artisan serve --no-reload --host 127.0.0.1 --port $PORT', 'php -S 127.0.0.1:$PORT -t public'],
    worker: /^(database|redis)$/.test(queue) ? 'php artisan queue:work --sleep 1' : undefined,
    schemas: stepsIn(folder, 'php artisan migrate --force', ...withFile),
    seeds: hasSeeds ? stepsIn(folder, 'php artisan db:seed --force') : [],
    databases: main === undefined ? others : withMainDatabase(main, others),
    embedded: connection.includes('sqlite') ? { name: 'SQLite', isCertain: true } : undefined,
    env: { PHP_CLI_SERVER_WORKERS: '4' },
    install: 'composer install',
  };
}
