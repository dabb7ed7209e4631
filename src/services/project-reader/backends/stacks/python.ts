/** The usual layouts of Django, FastAPI and Flask. */
import { posix } from 'node:path';
import type { Variables } from '../../../definition/index.ts';
import { type DatabaseName, hasRows, kindNamedIn, takesSql } from '../../database-kinds.ts';
import { findSqlFiles } from '../../migrations.ts';
import { findConnections } from '../../settings/connections.ts';
import { clientsIn, hasMainDatabase, withMainDatabase } from '../clients.ts';
import { capturesIn, filesBelow, has, quoteWord, type Stack, stepsIn, textIn, textOfAll, withoutComments } from './stack.ts';

interface PythonProject {
  readonly folder: string;
  readonly variables: Variables;
  /** The `bin` folder of its virtual environment, from `folder`. */
  readonly bin: string | undefined;
  readonly python: string;
  /** The text of each source file, by its path from `folder`. */
  readonly sources: ReadonlyMap<string, string>;
  /** The text of the files that list its dependencies. Without such files, the lines of its source that import something. */
  readonly dependencies: string;
}

const MANIFEST = /^(requirements.*\.(txt|in)|pyproject\.toml|Pipfile|setup\.(py|cfg))$/;
const VIRTUAL_ENVIRONMENTS = ['.venv', 'venv', 'env', '../.venv', '../venv'];
const APPLICATION = /^(\w+)(?:\s*:\s*[\w.]+)?\s*=\s*(?:\w+\.)?(FastAPI|Starlette|Litestar|Flask|APIFlask)\(/gm;
/** Folders that hold tools or samples, not the main application. */
const AUXILIARY_FOLDER = /(^|\/)(scripts?|tools?|bench\w*|samples?|demos?|\w*test\w*|integrations|contrib)\//;
const FACTORY = /^def ((?:create|make|get|build)_app(?:lication)?)\(/m;
/** Matches a Celery app: an instance, the result of a factory such as `make_celery(app)`, or Flask's extension. */
const CELERY_APP = /^(\w+)(?:\s*:\s*[\w.]+)?\s*=\s*(?:[\w.]*celery\w*\(|\S+\.extensions\[['"]celery)/im;
/** Many sites have no page for signing up. */
const ADMINISTRATOR =
  'DJANGO_SUPERUSER_USERNAME=admin DJANGO_SUPERUSER_EMAIL=admin@example.com DJANGO_SUPERUSER_PASSWORD=Made-up-Password-1';
const READS_URL = /DATABASE_URL|dj_database_url|\benv\.db(_url)?\(/i;
/** As in `if os.getenv("DB") == "postgres":`. */
const ENGINE_SWITCH = /(?:getenv|environ\.get|env)\(\s*['"](\w+)['"][^)\n]*\)\s*==\s*['"](postgres\w*|mysql|mariadb)['"]/g;

const matching = ({ sources }: PythonProject, path: RegExp): string =>
  [...sources].flatMap(([name, text]) => (path.test(name) ? text : [])).join('\n');

function readPythonProject(folder: string, variables: Variables): PythonProject | null {
  const listed = [textOfAll(folder, MANIFEST), textOfAll(posix.join(folder, 'requirements'), /\.(txt|in)$/)].join('');
  if (listed === '' && textOfAll(folder, /\.py$/) === '') return null;
  const paths = filesBelow(folder, /^(?!test_|conftest).*(?<!_test)\.py$/).filter((path) => !/(^|\/)(migrations|versions)\//.test(path));
  const sources = new Map(paths.map((path) => [path, withoutComments(textIn(folder, path))]));
  const above = folder === '.' ? '' : textOfAll('.', MANIFEST);
  const imports = (): string => [...sources.values()].flatMap((text) => text.match(/^\s*(import|from) .*/gm) ?? []).join('\n');
  // A folder above the working directory is not the project's.
  const bin = VIRTUAL_ENVIRONMENTS.filter((name) => folder !== '.' || !name.startsWith('..'))
    .map((name) => `${name}/bin`)
    .find((path) => has(folder, `${path}/python`));
  return {
    folder,
    variables,
    bin,
    python: bin === undefined ? 'python3' : `${bin}/python`,
    sources,
    // RQ depends on the Redis client, so a project need not list that client.
    dependencies: (listed || above || imports()).replace(/\brq\b/i, '$& redis'),
  };
}

/** Where a file can be imported from: the folder to add to the path, and the name of the module. */
function moduleOf({ folder }: PythonProject, path: string): { readonly root: string; readonly module: string } {
  const root = path.startsWith('src/') && !has(folder, 'src/__init__.py') ? 'src' : '.';
  return {
    root,
    module: posix
      .relative(root, path)
      .replace(/(\/__init__)?\.py$/, '')
      .replaceAll('/', '.'),
  };
}

/** `settings` is the text of the active settings. Eager tasks need no worker, but an indented `always_eager` is usually only for tests. */
function readCelery(project: PythonProject, settings: string): Pick<Stack, 'worker' | 'queue'> {
  const { sources, variables, python } = project;
  const apps = [...sources].flatMap(([path, text]) => {
    // A file that calls the application's factory has configured the instance that it imports.
    const imported = /^\w+ = create_app\(/m.test(text) ? /^from \S+ import .*\b(celery(?:_app)?)\b/m.exec(text)?.[1] : undefined;
    const name = CELERY_APP.exec(text)?.[1] ?? imported;
    return name === undefined ? [] : { path, name, text };
  });
  const app = apps.find(({ text }) => /^\w+ = create_app\(/m.test(text)) ?? apps[0];
  const isEager = Object.entries(variables).some((entry) => /ALWAYS_EAGER,(true|1)$/i.test(entry.join()));
  if (isEager || /^[\w.]*always_eager\s*=\s*True/im.test(`${settings}\n${app?.text}`)) return {};
  const all = matching(project, /./);
  if (app === undefined) return /^\s*(from|import) celery\b/m.test(all) ? { queue: 'Celery' } : {};
  const { root, module } = moduleOf(project, app.path);
  // Without `task_queues`, a worker takes only the default queue.
  const routed = /task_queues|CELERY_QUEUES/i.test(all) ? [] : capturesIn(all, /(?:\b|default_)queue['"]?\s*[=:]\s*['"]([\w.:-]+)['"]/gi);
  const queues = routed.length === 0 ? '' : ` -Q ${[...new Set(['celery', ...routed])].join()}`;
  const target = quoteWord(app.name === 'app' ? module : `${module}:${app.name}`);
  return { worker: `${root === '.' ? '' : `PYTHONPATH=${root} `}${python} -m celery -A ${target} worker --concurrency 2${queues}` };
}

/** Without its scheduler, RQ runs no delayed job and no retry with an interval. */
function readRq(project: PythonProject): Pick<Stack, 'worker' | 'queue'> {
  const { sources, python, bin } = project;
  const users = [...sources].filter(([, text]) => /^\s*(from|import) (django_)?rq\b/m.test(text));
  const [all, text] = [matching(project, /./), users.map(([, each]) => each).join('\n')];
  const ofDjango = capturesIn(/^RQ_QUEUES\b.*\{(\n[ \t].*|\n)*/m.exec(all)?.[0] ?? '', /['"]([a-z][\w.:-]*)['"]\s*:\s*[{A-Za-z]/g);
  if (ofDjango.length > 0) return { worker: `${python} manage.py rqworker ${ofDjango.join(' ')} --with-scheduler` };
  if (users.length === 0) return {};
  const [script] = users.find(([, each]) => /\.work\(/.test(each) && /__main__|^\S.*\.work\(/m.test(each) && !FACTORY.test(each)) ?? [];
  if (script !== undefined) return { worker: `${python} -m ${quoteWord(script.replace(/\.py$/, '').replaceAll('/', '.'))}` };
  const queues = capturesIn(text, /(?:(?<![\w.])(?:rq\.)?Queue|@job)\(\s*(?:name=)?([^,)]*)/g).map((argument) => {
    if (/^$|^\w+=/.test(argument)) return 'default';
    const assigned = new RegExp(`\\b${/\w*$/.exec(argument)?.[0] || '$^'}\\b[^=\\n]*= (.*)`).exec(all)?.[1];
    return /['"]([\w.:-]+)['"]\)?\s*$/.exec(assigned ?? argument)?.[1];
  });
  if (queues.length === 0 || queues.includes(undefined)) return { queue: 'RQ' };
  const variable = /['"](\w*REDIS\w*_UR[LI])['"]/.exec(all)?.[1] ?? /^ +(\w*redis\w*_ur[li]):/im.exec(all)?.[1]?.toUpperCase();
  const address = `redis://localhost:${/Redis\(.*\bport=(\d+)/.exec(all)?.[1] ?? 6379}/${/Redis\(.*\bdb=(\d+)/.exec(all)?.[1] ?? 0}`;
  const literal = /['"](redis:\/\/[\w.:/-]+)['"]/.exec(all)?.[1] ?? address;
  const url = variable === undefined ? literal : `"\${${variable}:-${literal}}"`;
  return { worker: `${bin === undefined ? '' : `${bin}/`}rq worker --with-scheduler --url ${url} ${[...new Set(queues)].join(' ')}` };
}

function commonFieldsOf({ folder, bin, python }: PythonProject): Pick<Stack, 'install' | 'adapt'> {
  const tool = has(folder, 'uv.lock')
    ? 'uv sync'
    : has(folder, 'poetry.lock')
      ? 'POETRY_VIRTUALENVS_IN_PROJECT=1 poetry install'
      : undefined;
  const what = has(folder, 'requirements.txt') ? '-r requirements.txt' : '-e .';
  const inEnvironment = (program: string): string => {
    if (/^python[\d.]*$/.test(program)) return python;
    if (program.endsWith('.py')) return `${python} ${program}`;
    // The system's own copy of a server would not find the project's packages.
    return bin !== undefined && (has(folder, `${bin}/${program}`) || /corn$|^(daphne|flask|uwsgi)$/.test(program))
      ? `${bin}/${program}`
      : program;
  };
  return {
    install: tool ?? (bin === undefined ? `python3 -m venv .venv && .venv/bin/pip install ${what}` : `${bin}/pip install ${what}`),
    adapt: (command) => command.replace(/(?<=^(?:\w+=\S* )*)[^\s=]+(?= |$)/, inEnvironment),
  };
}

/** The settings module that `manage.py` uses, with the modules whose names it takes over. If it is not found, all settings files. */
function djangoSettingsOf(project: PythonProject): string {
  const { sources, variables } = project;
  const pathOf = (module: string, base: string): string | undefined =>
    ['.py', '/__init__.py'].map((ending) => posix.join(base, module.replaceAll('.', '/') + ending)).find((path) => sources.has(path));
  const byDefault = /DJANGO_SETTINGS_MODULE['"],\s*['"]([\w.]+)/.exec(sources.get('manage.py') ?? '')?.[1] ?? '';
  const paths = new Set([pathOf(variables.DJANGO_SETTINGS_MODULE ?? byDefault, '.') ?? []].flat());
  for (const path of paths)
    for (const [, dot, module = ''] of sources.get(path)?.matchAll(/^\s*from (\.?)(\w[\w.]*) import (?:\*|.*DATABASES)/gm) ?? []) {
      const imported = pathOf(module, dot === '' ? '.' : posix.dirname(path));
      if (imported !== undefined) paths.add(imported);
    }
  const text = [...paths].map((path) => sources.get(path)).join('\n');
  return text.includes('DATABASES') ? text : matching(project, /(^|\/)(\w*settings\w*|config)(\.py$|\/(?!test))/);
}

/** What the settings of Django say about its main database. */
function djangoDatabasesOf(project: PythonProject): Pick<Stack, 'databases' | 'embedded' | 'env' | 'defaultsToSqlite'> {
  const { variables, dependencies } = project;
  const settings = djangoSettingsOf(project);
  const clients = clientsIn(dependencies);
  const engines = clientsIn(settings.match(/backends\.\w+|django_\w+\.\w+/g)?.join(' ') ?? '').filter(takesSql);
  const switches = [...settings.matchAll(ENGINE_SWITCH)].map(([, name = '', value = '']) => ({ name, value }));
  const chosen = switches.find(({ name, value }) => variables[name] === value) ?? switches[0];
  if (chosen !== undefined)
    return { databases: withMainDatabase(kindNamedIn(chosen.value) as DatabaseName, clients), env: { [chosen.name]: chosen.value } };
  const databases = engines.length === 1 ? withMainDatabase(engines[0] as DatabaseName, clients) : [...new Set([...engines, ...clients])];
  const isSwitched = Object.entries(variables).some(
    ([name, value]) => /ENGINE|^DB$|DB_TYPE/.test(name) && kindNamedIn(value) !== undefined,
  );
  if (!/sqlite/.test(settings) || (hasMainDatabase(databases) && (READS_URL.test(settings) || isSwitched)))
    return { databases, defaultsToSqlite: /sqlite/.test(settings) && !isSwitched };
  return {
    databases,
    embedded: {
      name: 'SQLite',
      isCertain: engines.length === 0 && !/environ|getenv|env\(/.test(/DATABASES[\s\S]{0,400}/.exec(settings)?.[0] ?? ''),
    },
  };
}

function readDjango(project: PythonProject): Stack | null {
  const { folder, python, sources } = project;
  if (!/django/i.test(sources.get('manage.py') ?? '')) return null;
  const settings = djangoDatabasesOf(project);
  const seeds = [...sources.keys()].flatMap((path) => /management\/commands\/(seed(?:_?(?:db|data))?)\.py$/.exec(path)?.[1] ?? []);
  const hasUsers = matching(project, /settings|config/).includes('django.contrib.auth') && matching(project, /createsuperuser/) === '';
  const required = capturesIn(/\bREQUIRED_FIELDS\s*=\s*[[(][^\])]*/.exec(matching(project, /models/))?.[0] ?? '', /['"](\w+)['"]/g);
  const fields = required.flatMap((name) => (/^(username|email)$/.test(name) ? [] : ` DJANGO_SUPERUSER_${name.toUpperCase()}=admin`));
  const administrator = hasUsers ? [`${ADMINISTRATOR}${fields.join('')} ${python} manage.py createsuperuser --noinput`] : [];
  return {
    name: 'Django',
    starts: [`${python} manage.py runserver --noreload 127.0.0.1:$PORT`],
    ...readRq(project),
    ...readCelery(project, djangoSettingsOf(project)),
    schemas: stepsIn(folder, `${python} manage.py migrate --noinput --run-syncdb`),
    seeds: stepsIn(folder, ...seeds.map((name) => `${python} manage.py ${name}`), ...administrator),
    ...settings,
    ...commonFieldsOf(project),
  };
}

interface Application {
  readonly path: string;
  readonly name: string;
  readonly isFlask: boolean;
  readonly isFactory: boolean;
}

function applicationsIn(path: string, text: string, isFlaskProject: boolean): readonly Application[] {
  const made = [...text.matchAll(APPLICATION)].map(([, name = '', type = '']) => ({ name, isFlask: type.endsWith('Flask') }));
  const called = /^(app|application)\s*=\s*\w+_app(?:lication)?\(/m.exec(text)?.[1];
  const instance = made.find(({ name }) => name === 'app') ?? made[0] ?? (called && { name: called, isFlask: isFlaskProject });
  if (instance) return [{ path, ...instance, isFactory: false }];
  const factory = FACTORY.exec(text)?.[1];
  return factory === undefined ? [] : [{ path, name: factory, isFlask: isFlaskProject, isFactory: true }];
}

function commandOf(project: PythonProject, { path, name, isFlask, isFactory }: Application): string {
  const { root, module } = moduleOf(project, path);
  const address = '--host 127.0.0.1 --port $PORT';
  if (isFlask) return `${project.python} -m flask run --no-reload ${address}`;
  const options = [...(isFactory ? ['--factory'] : []), ...(root === '.' ? [] : [`--app-dir ${root}`])];
  return [`${project.python} -m uvicorn`, quoteWord(`${module}:${name}`), ...options, address].join(' ');
}

/** SQLAlchemy refuses `postgres:`, and takes the driver from the scheme. */
function urlSchemesOf(dependencies: string, source: string): NonNullable<Stack['urlSchemes']> {
  if (!/sqlalchemy|sqlmodel/i.test(dependencies)) return {};
  const drivers = source.includes('create_async_engine')
    ? { postgresql: ['asyncpg', 'psycopg'], mysql: ['aiomysql', 'asyncmy'] }
    : { postgresql: ['psycopg2', 'psycopg', 'pg8000'], mysql: ['pymysql'] };
  const schemeOf = (dialect: keyof typeof drivers): string =>
    [dialect, drivers[dialect].find((driver) => dependencies.toLowerCase().includes(driver)) ?? []].flat().join('+');
  return { postgres: schemeOf('postgresql'), mysql: schemeOf('mysql') };
}

function readApplication(project: PythonProject): Stack | null {
  const { folder, python, sources, dependencies, variables } = project;
  const all = [...sources.values()].join('\n');
  const framework = /^(?:from|import) (fastapi|starlette|litestar|flask)\b/m.exec(all)?.[1];
  if (framework === undefined) return null;
  const isAuxiliary = ({ path }: Application): number => Number(AUXILIARY_FOLDER.test(path));
  const hasUsualName = ({ path }: Application): number => Number(/(^|\/)(main|app|asgi|wsgi|server|__init__)\.py$/.test(path));
  const applications = [...sources]
    .flatMap(([path, text]) => applicationsIn(path, text, framework === 'flask'))
    .toSorted((a, b) => isAuxiliary(a) - isAuxiliary(b) || hasUsualName(b) - hasUsualName(a));
  const [first] = applications;
  if (first === undefined) return null;
  const databases = clientsIn(dependencies);
  const alembic = ['alembic.ini', ...filesBelow(folder, /^alembic\.ini$/)].find((path) => has(folder, path));
  const usesFlaskMigrate = first.isFlask && /flask[-_]migrate/i.test(dependencies);
  const migrations = [
    ...(usesFlaskMigrate ? [`${python} -m flask db upgrade`] : []),
    ...(alembic === undefined ? [] : [`${python} -m alembic${alembic === 'alembic.ini' ? '' : ` -c ${quoteWord(alembic)}`} upgrade head`]),
    ...(/\baerich\b/.test(dependencies) ? [`${python} -m aerich upgrade`] : []),
  ];
  const isSwitched = READS_URL.test(all) || findConnections(variables).some(({ kind }) => kind !== undefined && hasRows(kind));
  const usesSqlite = /sqlite(\+\w+)?:\/\/|sqlite3\.connect/.test(all) && !(hasMainDatabase(databases) && isSwitched);
  return {
    name: first.isFlask ? 'Flask' : 'FastAPI',
    starts: [...new Set(applications.slice(0, 2).map((application) => commandOf(project, application)))],
    ...readRq(project),
    ...readCelery(project, matching(project, /(^|\/)(celeryconfig|config|settings)\.py$/)),
    schemas: [...stepsIn(folder, ...migrations), ...findSqlFiles(folder)],
    databases,
    embedded: usesSqlite ? { name: 'SQLite', isCertain: !hasMainDatabase(databases) } : undefined,
    defaultsToSqlite: /sqlite(\+\w+)?:\/\//.test(all),
    env: first.isFlask ? { FLASK_APP: `${first.path.replace(/\/__init__\.py$/, '')}:${first.name}` } : {},
    urlSchemes: urlSchemesOf(dependencies, all),
    ...commonFieldsOf(project),
  };
}

export function readPython(folder: string, variables: Variables): Stack | null {
  const project = readPythonProject(folder, variables);
  return project && (readDjango(project) ?? readApplication(project));
}
