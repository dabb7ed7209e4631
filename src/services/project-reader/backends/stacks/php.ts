/** Any PHP application with an `index.php`. PHP's own server takes the place of Apache or nginx. */
import type { Variables } from '../../../definition/index.ts';
import { hasMainDatabase } from '../clients.ts';
import { readOther } from './other.ts';
import { filesBelow, has, quoteWord, type Stack, stepsIn } from './stack.ts';

const ROOTS = ['public', 'web', 'www', 'webroot', 'htdocs', 'public_html', '.'];
const MOST_ROOTS = 3;
/** Of Symfony, Yii, CodeIgniter, CakePHP and Phinx. Each counts if its program exists. */
const MIGRATIONS = [
  'bin/console doctrine:migrations:migrate -n',
  'bin/console doctrine:schema:create',
  'yii migrate --interactive=0',
  'spark migrate --all',
  'bin/cake.php migrations migrate',
  'vendor/bin/phinx migrate',
];

export function readPhp(folder: string, variables: Variables): Stack | null {
  const usual = ROOTS.filter((root) => has(folder, `${root}/index.php`));
  const roots = usual.length > 0 ? usual : filesBelow(folder, /^index\.php$/).flatMap((path) => /^([^/]+)\/index/.exec(path)?.[1] ?? []);
  if (roots.length === 0) return null;
  const { databases, schemas, embedded } = readOther(folder, variables);
  const migrations = MIGRATIONS.filter((line) => has(folder, line.split(' ')[0] as string)).map((line) => `php ${line}`);
  return {
    name: 'PHP',
    starts: roots.slice(0, MOST_ROOTS).map((root) => `PHP_CLI_SERVER_WORKERS=4 php -S 127.0.0.1:$PORT -t ${quoteWord(root)}`),
    schemas: [...stepsIn(folder, ...migrations), ...schemas],
    // The drivers are part of PHP, so no file has to name them.
    databases: hasMainDatabase(databases) || embedded ? databases : ['postgres', ...databases, 'mysql'],
    embedded: embedded && { ...embedded, isCertain: false },
    install: has(folder, 'composer.json') ? 'composer install' : undefined,
  };
}
