/** It changes the working directory, and so it needs its own process. */

import { afterEach, expect, it } from 'vitest';
import { readProject } from '../project.ts';
import { enterProject, leaveProject } from '../testing.ts';
import { NO_ENV_FILES } from './env-choices.ts';
import { MADE_UP_SECRET } from './made-up-values.ts';
import { readSettings, type Settings } from './settings.ts';
import { findSourceVariables } from './source-variables.ts';

afterEach(leaveProject);

function settingsOf(clients: readonly string[], files: { readonly [path: string]: string }): Settings {
  enterProject({ dependencies: Object.fromEntries(clients.map((name) => [name, '*'])) }, Object.entries(files));
  const { folders, databases, envChoices } = readProject();
  return readSettings({ folders, databases, envChoice: envChoices[0] ?? NO_ENV_FILES, source: findSourceVariables('.') });
}

const reference = (text: string): string => `$${'{'}${text}}`;

it('blank variables that a service needs get made-up values, and those that switch on a feature stay blank', () => {
  const example = 'JWT_SECRET=\nDB_PORT=your_port\nDB_NAME=shop\nSENTRY_DSN=\nGOOGLE_CLIENT_SECRET=\nRATE_LIMIT_MAX=4\nPORT=';
  expect(settingsOf(['pg'], { '.env.example': example }).env).toEqual({
    JWT_SECRET: MADE_UP_SECRET,
    DB_PORT: '5432',
    RATE_LIMIT_MAX: '10000',
  });
});

it('a key that the example lacks is made up, and a short login gets a longer lifetime', () => {
  const files = { '.env.example': 'JWT_EXPIRES_IN=15m', 'jwt.js': 'sign(process.env.cookie_password, process.env.SLACK_URL)' };
  expect(settingsOf(['pg'], files).env).toEqual({ cookie_password: MADE_UP_SECRET, JWT_EXPIRES_IN: '1440m' });
});

it('without an env file, the variables come from the README', () => {
  const readme = [
    'Set:',
    '```dotenv',
    'MODE=fast # or slow',
    'DB_CONNECT="postgres://app:k3y-Of-Mine@localhost/shop"',
    'JWT_SECRET=<yours>',
    '```',
  ];
  expect(settingsOf(['pg'], { 'README.md': readme.join('\r\n') }).env).toEqual({
    MODE: 'fast',
    DB_CONNECT: 'postgres://app:password@localhost/shop',
    JWT_SECRET: MADE_UP_SECRET,
  });
});

it('a made-up URL names the database that the other variables name', () => {
  const { env } = settingsOf(['pg'], { '.env.example': 'DB_HOST=localhost\nDB_NAME=shop\nDB_URI=<your URL>' });
  expect(env).toEqual({ DB_URI: 'postgresql://postgres@localhost:5432/shop' });
});

it('a made-up lifetime also works for a service that reads it as a number', () => {
  expect(settingsOf(['pg'], { '.env.example': 'JWT_EXPIRATION=' }).env).toEqual({ JWT_EXPIRATION: '86400000' });
});

it('without any file, the variables come from the source', () => {
  const source = 'const { JWT_SECRET } = process.env; connect(process.env.MONGO_URI?.trim(), process.env.DB_USER || "app");';
  expect(settingsOf(['mongoose'], { 'src/app.js': source }).env).toEqual({
    JWT_SECRET: MADE_UP_SECRET,
    MONGO_URI: 'mongodb://localhost:27017/app',
  });
});

it('the settings choose among the databases for which a project has clients', () => {
  const settings = settingsOf(['pg', 'mysql2', 'mongoose', 'ioredis'], { 'env-example': 'DB_DIALECT=mysql\nDB_PORT=3307\nDB_NAME=shop' });
  expect(settings).toMatchObject({
    databases: ['redis', 'mysql'],
    servers: { mysql: { addresses: ['localhost:3307'], databases: ['shop'] } },
  });
});

it('a compose file gives variables, published ports and the scripts of the first start', () => {
  const compose = `services:
    api:
      build: .
      environment: ['DB_HOST=db', 'DB_URI=postgres://app:s3cr3t-Pa55@db:5432/shop', 'MODE=${reference('MODE:-fast')}', 'API_TOKEN=tok_4f9a8b7c6d5e']
    db:
      image: postgres:17-alpine
      ports: ['127.0.0.1:5433:5432']
      volumes: ['./init.sql:/docker-entrypoint-initdb.d/1.sql']
    viewer: { image: mongo-express }`;
  const { env, servers, compose: found } = settingsOf(['pg'], { 'docker-compose.yml': compose, 'init.sql': '' });
  expect(env).toEqual({ DB_HOST: 'db', DB_URI: 'postgres://app:password@db:5432/shop', MODE: 'fast', API_TOKEN: MADE_UP_SECRET });
  expect(servers).toEqual({ postgres: { addresses: ['localhost:5433'] } });
  expect(found?.databases).toMatchObject([{ kind: 'postgres', initScripts: ['init.sql'] }]);
});

it("only addresses and names are taken from a developer's own env file", () => {
  const { env, servers, envChoice } = settingsOf(['mysql2'], {
    '.env': 'DB_URL="mysql://app:p@ss/w:rd@db.internal:3310/shop?ssl=true"\nSIGNING=hunter2hunter2',
    '.env.example': 'DB_URL=',
    'compose.yaml': `services: { api: { build: ., environment: { OTHER_NAME: '${reference('SIGNING')}' } } }`,
  });
  expect([...envChoice.preloaded, env, servers]).toEqual(['.env', {}, { mysql: { addresses: ['db.internal:3310'], databases: ['shop'] } }]);
});

it('a compose file that is not YAML is named', () => {
  expect(settingsOf(['pg'], { 'compose.yaml': 'services: [' }).composeNotes).toEqual([
    'Not read: compose.yaml, which is not valid YAML (line 1).',
  ]);
});

it('the scripts of the first start are ordered by their names in the container, and variables are replaced as Compose does', () => {
  const compose = `services:
    api:
      build: .
      environment: { APP_TITLE: '$${reference('HOME')}', APP_MODE: '${reference(`MODE:-${reference('OTHER:-fast')}`)}' }
    db:
      image: postgres
      volumes:
        - ./data.sql:/docker-entrypoint-initdb.d/2.sql
        - ${reference('SCHEMA:-./schema.sql')}:/docker-entrypoint-initdb.d/1.sql:ro`;
  const { compose: found } = settingsOf(['pg'], { 'compose.yaml': compose, 'data.sql': '', 'schema.sql': '' });
  expect(found).toMatchObject({
    variables: { APP_TITLE: reference('HOME'), APP_MODE: 'fast' },
    databases: [{ initScripts: ['schema.sql', 'data.sql'] }],
  });
});

it('the override file is merged into the compose file', () => {
  const files = {
    'compose.yaml': 'services: { api: { build: ., environment: [DB_HOST=db, APP_MODE=slow] }, db: { image: postgres } }',
    'compose.override.yaml': "services: { api: { environment: { APP_MODE: fast } }, db: { ports: ['5433:5432'] } }",
  };
  expect(settingsOf(['pg'], files)).toMatchObject({
    env: { DB_HOST: 'db', APP_MODE: 'fast' },
    servers: { postgres: { addresses: ['localhost:5433'] } },
  });
});
