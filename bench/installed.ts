/**
 * What a user pays for the first import, a first finding, and a repeated search. The package is installed from its tarball into
 * two projects: the checkout example as the baseline release has it, and `nest-service`. CPU time includes the database servers.
 */
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { root } from '../tools/modules.ts';
import { runNode } from './command/run-node.ts';
import { runTool } from './command/run-tool.ts';
import { BASELINE, median, type Side, type Timing } from './measure.ts';

export const name = 'installed';
export const needsBuild = true;

const CHECKOUT_FILES = ['double-charge.mjs', 'server.js', 'schema.sql'];
const PG = 'pg@8.23.1';
const INSTALL = ['install', '--no-save', '--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund'];

const SIMULATE = [join('node_modules', 'lightcone', 'bin', 'lightcone.js'), 'simulate'];
const IMPORT = ['--input-type=module', '--eval', "import 'lightcone'"];
const DOUBLE_CHARGE = [...SIMULATE, './double-charge.mjs'];
const NEST_SEARCH = [...SIMULATE, './program.mjs', '--seeds', '10', '--parallel', '1'];

const foldersOf = ({ folder }: Side) => ({ checkout: join(folder, 'checkout'), nest: join(folder, 'nest') });
const cacheOf = (project: string): string => `${project}-cache`;

/** Returns the CPU seconds. A command that ends in another way has done other work, so it is an error. */
async function measure(project: string, args: readonly string[], expectedCode: number, expectedOutput: RegExp): Promise<number> {
  rmSync(join(project, '.lightcone'), { recursive: true, force: true });
  const settings = Object.keys(process.env).filter((variable) => variable.startsWith('LIGHTCONE_'));
  const env = {
    ...Object.fromEntries(settings.map((variable) => [variable, undefined])),
    LIGHTCONE_ENGINE: 'real',
    NO_COLOR: '1',
    XDG_CACHE_HOME: cacheOf(project),
  };
  const { exitCode, stdout, stderr, cpuSeconds } = await runNode(args, project, { env });
  if (exitCode === expectedCode && expectedOutput.test(stdout)) return cpuSeconds;
  throw new Error(`node ${args.join(' ')} ended with ${exitCode}:\n${stdout}${stderr}`);
}

const findDoubleCharge = (side: Side): Promise<number> =>
  measure(foldersOf(side).checkout, DOUBLE_CHARGE, 1, /the order was charged \d+ times/);
const searchNest = (side: Side): Promise<number> => measure(foldersOf(side).nest, NEST_SEARCH, 0, /\b10 seeds\b/);

export async function prepare(side: Side): Promise<void> {
  const { checkout, nest } = foldersOf(side);
  runTool('npm', ['pack', '--ignore-scripts', '--pack-destination', side.folder], root);
  const tarball = join(side.folder, String(readdirSync(side.folder).find((file) => file.endsWith('.tgz'))));

  mkdirSync(checkout);
  writeFileSync(join(checkout, 'package.json'), JSON.stringify({ private: true, type: 'module' }));
  for (const file of CHECKOUT_FILES)
    writeFileSync(join(checkout, file), runTool('git', ['show', `${BASELINE}:examples/checkout/${file}`], side.checkout));
  runTool('npm', [...INSTALL, tarball, PG], checkout);
  cpSync(join(root, 'bench', 'nest-service'), nest, { recursive: true, filter: (source) => basename(source) !== 'node_modules' });
  runTool('npm', [...INSTALL, tarball], nest);

  // These runs also build the native helper, and fill the compile cache of Node.js.
  await findDoubleCharge(side);
  await searchNest(side);
}

export async function timings(side: Side): Promise<Timing[]> {
  const { checkout } = foldersOf(side);
  const imports: number[] = [];
  while (imports.length < 3) imports.push(await measure(checkout, IMPORT, 0, /^$/));
  rmSync(join(cacheOf(checkout), 'lightcone', 'results'), { recursive: true, force: true });
  const cold = await findDoubleCharge(side);
  const warm = await findDoubleCharge(side);
  const unit = 'CPU s';
  return [
    { metric: "`import 'lightcone'`", value: median(imports), unit, bar: '<= 0.5', note: 'a whole process, median of 3' },
    {
      metric: '`lightcone simulate ./double-charge.mjs`, cold caches',
      value: cold,
      unit,
      bar: '<= 0.55',
      note: 'to the explained finding; no result is cached; the native helper is built, and Node.js has its compile cache',
    },
    { metric: 'the same, warm caches', value: warm, unit },
    {
      metric: 'a second search of an unchanged NestJS service',
      value: await searchNest(side),
      unit,
      bar: '<= 0.5',
      note: '`--seeds 10 --parallel 1`; TypeScript, TypeORM and PostgreSQL',
    },
  ];
}
