/** The script that `init program` writes where a tool runs the migrations. A setup cannot start that tool, so it calls its library. */
import type { Migrator } from '../../project/index.ts';

const SCRIPTS: { readonly [tool in Migrator['tool']]: (config: string) => string } = {
  typeorm: (config) => `import * as exported from '${config}';

const source = [...Object.values(exported), ...Object.values(exported.default ?? {})].find((value) => value?.runMigrations);
await source.initialize();
await source.runMigrations();
await source.destroy();
`,
  knex: (config) => `import knex from 'knex';
import * as exported from '${config}';

const configs = exported.default ?? exported;
const db = knex(configs[process.env.NODE_ENV ?? 'development'] ?? configs);
await db.migrate.latest();
await db.destroy();
`,
};

/** `relative` gives the address of a project's file from the script. */
export const migrationScript = ({ tool, config }: Migrator, relative: (path: string) => string): string =>
  `/** Runs the migrations of ${tool} on the simulated database, once before the first seed. */\n${SCRIPTS[tool](relative(config))}`;
