/** It changes the working directory, and so it needs its own process. */
import { writeFileSync } from 'node:fs';
import fc from 'fast-check';
import { afterEach, expect, it } from 'vitest';
import { enterProject, leaveProject } from '../../testing.ts';
import { type FoundCompose, findCompose } from './compose.ts';
import { parseComposeEnv } from './env-syntax.ts';

afterEach(leaveProject);

function read(files: { readonly [path: string]: string }): FoundCompose {
  enterProject(null, Object.entries(files));
  return findCompose(['.'], {});
}

const variables = fc.dictionary(fc.stringMatching(/^[A-Z]{1,3}$/), fc.stringMatching(/^[a-z #=:$"é]{0,12}$/), { noNullPrototype: true });

it('included and extended services keep the paths and variables of their own folders', () => {
  const { compose, notes } = read({
    'compose.yaml': 'include: [infra/all.yaml]',
    '.env': 'OUTER=5440',
    'infra/.env': 'OUTER=1\nINNER=5441',
    'infra/all.yaml':
      "services: { db: { extends: { file: base/pg.yaml, service: pg }, ports: ['$OUTER:5432'], environment: [POSTGRES_USER=app] } }",
    'infra/base/pg.yaml':
      "services: { pg: { image: postgres, env_file: pg.env, ports: ['$INNER:5432'], volumes: ['./sql:/docker-entrypoint-initdb.d/'] } }",
    'infra/base/pg.env': 'POSTGRES_DB=shop\nPOSTGRES_USER=other',
    'infra/base/sql/1.sql': '',
  });
  expect(notes).toEqual([]);
  expect(compose?.databases).toEqual([
    { kind: 'postgres', host: 'db', name: 'shop', user: 'app', publishedPorts: [5441, 5440], initScripts: ['infra/base/sql/1.sql'] },
  ]);
});

it('an override file can reset and replace values', () => {
  const { compose } = read({
    'compose.yaml':
      "services: { api: { build: ., command: [a], environment: [A=1, B=2] }, db: { image: mysql, ports: ['1:3306'] }, old: { image: redis } }",
    'docker-compose.override.yml':
      "services: { api: { command: [b], environment: { A: !reset null } }, db: { ports: !override ['2:3306'] }, old: !reset null }",
  });
  expect(compose?.variables).toEqual({ B: '2' });
  expect(compose).toMatchObject({ built: [{ command: ['b'] }], databases: [{ publishedPorts: [2] }] });
});

it('first-start scripts also come from configs and from the Dockerfile of a database', () => {
  const { compose } = read({
    'compose.yaml':
      'services: { db: { build: db, configs: [{ source: a, target: /docker-entrypoint-initdb.d/a.sql }] } }\nconfigs: { a: { file: z.sql } }',
    'db/Dockerfile': 'FROM postgres:17\nCOPY b.sql /docker-entrypoint-initdb.d/',
    'db/b.sql': '',
    'z.sql': '',
  });
  expect(compose).toMatchObject({ built: [], databases: [{ initScripts: ['z.sql', 'db/b.sql'] }] });
});

it('the variables choose among compose files for different databases', () => {
  read({ 'compose.a.yaml': 'services: { db: { image: mariadb } }', 'compose.b.yaml': 'services: { db: { image: postgres } }' });
  expect(findCompose(['.'], { DB_PORT: '5432' }).compose?.path).toBe('compose.b.yaml');
});

it.each([
  ['include: [compose.yaml]', 'compose.yaml, which includes itself'],
  ['include: [absent.yaml]', 'absent.yaml, which is not a local file'],
  ['services: { a: { extends: b }, b: { extends: a } }', 'leads back to it'],
  ['services: { a: { extends: b } }', 'the service b of compose.yaml was not found'],
  ['services: { a: { env_file: a.env } }', 'a.env, an `env_file` of compose.yaml'],
  ["services: { a: { image: postgres, volumes: ['./x:/docker-entrypoint-initdb.d'] } }", 'x of the compose service a'],
  ['services: { a: { image: $DB_IMAGE } }', 'the image of a'],
  ['services: { a: postgres }', 'which is not a mapping'],
  ['db: { image: postgres }', 'No services were found'],
])('a note names what is not understood in %j', (text, note) => {
  expect(read({ 'compose.yaml': text }).notes.join('\n')).toContain(note);
});

it('a compose file gives the same variables in every encoding and with every line end', () => {
  read({});
  const property = fc.property(
    variables,
    fc.constantFrom('\n', '\r\n', '\r'),
    fc.constantFrom('utf8', 'utf16le', 'latin1'),
    (given, end, encoding) => {
      const lines = Object.entries(given).map(([name, value]) => `   ${name}: '${value.split('$').join('$$')}'`);
      writeFileSync('compose.yaml', ['# café', 'services:', ' api:', '  build: .', '  environment:', ...lines].join(end), encoding);
      expect(findCompose(['.'], {}).compose?.variables).toEqual(given);
    },
  );
  fc.assert(property, { seed: 1, numRuns: 50 });
});

it('the reader does not throw for fields of any type', () => {
  read({});
  const field = fc.constantFrom('image', 'build', 'extends', 'env_file', 'environment', 'ports', 'volumes', 'configs', 'command');
  const value = fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constantFrom('postgres', 'a', { toString: 1 }));
  const service = fc.dictionary(field, value);
  const property = fc.property(service, service, value, (a, b, include) => {
    writeFileSync('compose.yaml', JSON.stringify({ include, services: { a, b } }));
    expect(() => findCompose(['.'], {})).not.toThrow();
  });
  fc.assert(property, { seed: 1, numRuns: 100 });
});

it('single quotes in an env file keep a value as it is, and a reference copies it', () => {
  const property = fc.property(variables, (given) => {
    for (const [name, value] of Object.entries(given))
      expect(parseComposeEnv(`${name}='${value}' # note\ncopy=$${name}#1 # note`, {})).toEqual({ [name]: value, copy: `${value}#1` });
  });
  fc.assert(property, { seed: 1, numRuns: 50 });
});
