/** The Prisma clients of the previous release. They are generated from its schema, so those of the working tree do not fit it. */
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { entriesOf } from '../../../../../base/node/optional-files.ts';
import { filesIn, textOf } from '../files.ts';
import { isInPackages, packageFolderOf } from '../paths.ts';
import { installedPackageOf, manifestOf } from './packages.ts';

export interface PrismaPackage {
  readonly folder: string;
  readonly schemaFiles: readonly string[];
  /** The `output` of each generator that names one. */
  readonly outputs: readonly string[];
  /** The arguments of each call of `prisma`. */
  readonly calls: readonly (readonly string[])[];
}

const GENERATOR = /^\s*generator\s+\w+\s*\{([^}]*)\}/gm;

const generatorsOf = (file: string): readonly string[] => Array.from((textOf(file) ?? '').matchAll(GENERATOR), ([, body = '']) => body);

function outputsOf(file: string): readonly string[] {
  return generatorsOf(file).flatMap((body) => {
    const output = /^\s*output\s*=\s*"([^"]+)"/m.exec(body)?.[1];
    return output === undefined ? [] : [resolve(dirname(file), output)];
  });
}

/** Undefined for a package without a schema that generates code. */
export function prismaPackageOf(folder: string): PrismaPackage | undefined {
  const files = filesIn(folder).flatMap(({ path }) => (path.endsWith('.prisma') && packageFolderOf(path) === folder ? [path] : []));
  const withGenerator = files.filter((file) => generatorsOf(file).length > 0);
  if (withGenerator.length === 0) return undefined;
  const hasConfig = entriesOf(folder).some(({ name }) => name.startsWith('prisma.config.'));
  const isNamed = (manifestOf(folder).prisma as { readonly schema?: string } | undefined)?.schema !== undefined;
  const isAtDefault = withGenerator.some((file) => /^(prisma\/)?schema(\.prisma$|\/)/.test(relative(folder, file)));
  const calls =
    hasConfig || isNamed || isAtDefault ? [['generate']] : withGenerator.map((file) => ['generate', '--schema', relative(folder, file)]);
  return { folder, schemaFiles: files, outputs: withGenerator.flatMap(outputsOf), calls };
}

/** A client keeps a formatted copy of its schema. It may be that of another branch. */
function hasStaleClient(folder: string, schemaFiles: readonly string[]): boolean {
  const client = installedPackageOf(folder, '@prisma/client');
  const copy = client === undefined ? undefined : textOf(join(realpathSync(client), '../../.prisma/client/schema.prisma'));
  const wordsOf = (text = ''): string => (text.replace(/\/\/.*/g, '').match(/\w+|\S/g) ?? []).sort().join();
  return copy !== undefined && wordsOf(copy) !== wordsOf(schemaFiles.map(textOf).join('\n'));
}

/** Whether the client that came with shared packages does not fit, or generated code is missing. `sharedOf` translates a path. */
export function needsGenerating({ folder, schemaFiles, outputs }: PrismaPackage, sharedOf: (path: string) => string): boolean {
  const isInTree = outputs.length > 0 && !outputs.some(isInPackages);
  const shared = prismaPackageOf(sharedOf(folder));
  const isSame = shared?.schemaFiles.length === schemaFiles.length && schemaFiles.every((file) => textOf(file) === textOf(sharedOf(file)));
  return !outputs.every(existsSync) || (!isInTree && (!isSame || hasStaleClient(sharedOf(folder), schemaFiles)));
}

/** The script of the `prisma` command. */
export function prismaScriptOf({ folder }: PrismaPackage): string | undefined {
  const installed = installedPackageOf(folder, 'prisma');
  const { bin } = installed === undefined ? { bin: undefined } : manifestOf(installed);
  const script = typeof bin === 'string' ? bin : (bin as { readonly prisma?: string } | undefined)?.prisma;
  return installed === undefined || script === undefined ? undefined : join(installed, script);
}
