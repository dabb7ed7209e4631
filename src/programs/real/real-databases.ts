/** The databases of a program on real processes: the servers that the simulated ones stand for. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { LightconeError } from '../../core/index.ts';
import type { StartContext } from '../../systems/index.ts';
import { addressIn, type DatabaseAddress } from '../databases/addresses.ts';
import type { RealDatabase } from '../databases/database.ts';
import { type DatabaseName, databases, sqlTargetOf } from '../databases/databases.ts';
import { HOST } from '../databases/listening.ts';
import type { CheckedService, DatabaseAddresses } from '../definition/definition.ts';
import { withEnvFile } from '../definition/env-file.ts';
import { nodeOptionsOf, PLAIN_START, startFolderOf } from '../definition/start-fields.ts';

const SETUP_MS = 600_000;

/** Throws LC_USAGE. */
export function realTimeOf(name: DatabaseName): RealDatabase {
  const { realTime } = databases[name];
  if (realTime !== undefined) return realTime;
  throw new LightconeError('LC_USAGE', `\`check\` does not start ${name} for a program: use \`simulate\``, { database: name });
}

/** They stand beside the last node: who is cut off from it does not reach them either. */
export async function startDatabases(names: readonly DatabaseName[], context: StartContext): Promise<DatabaseAddresses> {
  const machine = context.nodes.at(-1) as string;
  const started: { [name: string]: DatabaseAddress } = {};
  for (const name of names) {
    const target = { host: HOST, port: await context.ports.take() };
    await realTimeOf(name).start(target.port, context);
    const { host, port } = await context.links.open({ from: '*', to: machine, target, service: 'peer' });
    started[name] = { name, host, port, url: databases[name].url(host, port) };
  }
  return started as DatabaseAddresses;
}

/** Runs the `setup` of a program, if it has one. A script gets `env`. Throws LC_FILE. */
export async function setUpDatabases(
  { name, databases: names, checkedSetup: setup, entry, command = PLAIN_START }: CheckedService,
  addresses: DatabaseAddresses,
  env: { readonly [name: string]: string },
  { directory, signal }: StartContext,
): Promise<void> {
  try {
    if (setup?.kind === 'function') await setup.run(addresses);
    else if (setup?.kind === 'sql') {
      const target = sqlTargetOf(names);
      await target.run(setup.files, addressIn(addresses, target.name).url, (await import(target.library)).default);
    } else if (setup?.kind === 'module') {
      const envFiles = nodeOptionsOf(command).flatMap(({ name, value }) => (name.startsWith('--env-file') ? [`${name}=${value}`] : []));
      const cwd = startFolderOf(entry, command) ?? directory;
      const options = {
        cwd,
        env: { ...process.env, ...withEnvFile(command.envFile, env) },
        signal,
        timeout: SETUP_MS,
        maxBuffer: Number.POSITIVE_INFINITY,
      };
      await promisify(execFile)(process.execPath, [...envFiles, fileURLToPath(setup.url)], options);
    }
  } catch (error) {
    signal.throwIfAborted();
    const lines = (error instanceof Error ? error.message : String(error)).split('\n');
    const reason = lines.find((line) => /^\w*error\b/i.test(line)) ?? lines[0];
    throw new LightconeError('LC_FILE', `the \`setup\` of ${name} failed: ${reason}`, {}, error);
  }
}
