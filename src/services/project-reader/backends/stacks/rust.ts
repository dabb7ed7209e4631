/** The usual layout of a Cargo package or workspace. The binary is run directly, because Cargo locks and checks the build at each start. */
import { posix } from 'node:path';
import { statOf } from '../../../../base/node/optional-files.ts';
import { filesIn } from '../../files.ts';
import { findSqlFiles } from '../../migrations.ts';
import { clientsIn, hasMainDatabase } from '../clients.ts';
import { filesBelow, has, quoteWord, type Stack, textIn, withoutComments } from './stack.ts';

const BUILD = 'cargo build';
/** The migrators of sqlx, Diesel, SeaORM and refinery. */
const MIGRATES = /\bmigrate!\(|\bembed_migrations!|\bMigrator::(up|new)\b|CREATE TABLE/;
const NON_SERVER_BINARY = /migrat|seed|tool|xtask|worker|cli\b|ctl$|bench|test|example/;
/** Matches the variant of a clap enum that starts the server. */
const SERVER_SUBCOMMAND =
  /derive\([^)]*\b(?:Subcommand|Parser)\b[^)]*\)\]\s*(?:#.*\s*)*(?:pub\S* )?enum(?:(?!\n\}).|\n(?!\}))*?\n {4}(Serve|Server|Run|Start)\b/;

/** The programs of the latest build, the likeliest server first. */
function findPrograms(folder: string): readonly string[] {
  const changedAt = (path: string): number => statOf(posix.join(folder, path))?.mtimeMs ?? 0;
  const programsIn = (output: string): readonly string[] =>
    filesIn(posix.join(folder, output)).flatMap((name) => (name.includes('.') ? [] : `${output}/${name}`));
  const latestOf = (paths: readonly string[]): number => Math.max(0, ...paths.map(changedAt));
  // Workspace members share the `target` folder in the workspace root.
  const targets = ['.', '..', '../..'].flatMap((root) => (has(folder, `${root}/Cargo.toml`) ? posix.join(root, 'target') : []));
  const outputs = targets.flatMap((target) => [`${target}/debug`, `${target}/release`]);
  const [programs = []] = outputs.map(programsIn).toSorted((a, b) => latestOf(b) - latestOf(a));
  const isOwn = (path: string): boolean => textIn(folder, 'Cargo.toml').includes(`name = "${posix.basename(path)}"`);
  const rankOf = (path: string): number => (/server|api|web|backend/.test(path) ? 0 : NON_SERVER_BINARY.test(path) ? 2 : 1);
  return programs.toSorted((a, b) => Number(isOwn(b)) - Number(isOwn(a)) || rankOf(a) - rankOf(b));
}

export function readRust(folder: string): Stack | null {
  const textOfFiles = (names: RegExp): string =>
    filesBelow(folder, names)
      .map((path) => textIn(folder, path))
      .join('\n');
  // A Python or Node.js project may have an extension in Rust.
  if (!has(folder, 'Cargo.toml') || /\b(pyo3|napi|neon|magnus)\b/.test(textIn(folder, 'Cargo.toml'))) return null;
  const [manifests, source, programs] = [withoutComments(textOfFiles(/^Cargo\.toml$/)), textOfFiles(/\.rs$/), findPrograms(folder)];
  const starts = programs.filter((path, i) => i === 0 || !NON_SERVER_BINARY.test(path)).map(quoteWord);
  const subcommand = SERVER_SUBCOMMAND.exec(source)?.[1]?.toLowerCase();
  const schemas = filesBelow(folder, /^Cargo\.toml$/).flatMap((path) => findSqlFiles(posix.join(folder, posix.dirname(path))));
  const hasOtherTarget = 'CARGO_TARGET_DIR' in process.env || /^target(-dir)? *=/m.test(textIn(folder, '.cargo/config.toml'));
  const databases = clientsIn(manifests);
  return {
    name: 'Rust',
    starts: [],
    lastResorts:
      starts[0] === undefined ? ['cargo run --offline'] : [...(subcommand ? [`${starts[0]} ${subcommand}`] : []), ...starts.slice(0, 2)],
    schemas: [...new Map(schemas.map((step) => [JSON.stringify(step), step])).values()],
    migratesAtStart: MIGRATES.test(source),
    databases,
    embedded: /sqlite/.test(manifests) ? { name: 'SQLite', isCertain: !hasMainDatabase(databases) } : undefined,
    install: BUILD,
    missingBuild: programs.length === 0 && !hasOtherTarget ? BUILD : undefined,
    notes: [`Build the program again after each change: ${BUILD}`],
    // A container has the same program in another folder.
    programOf: (name) => programs.find((path) => posix.basename(path) === name) ?? name,
  };
}
