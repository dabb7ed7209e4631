/** The usual layout of Spring Boot, with Maven or Gradle. */
import { posix } from 'node:path';
import { statOf } from '../../../../base/node/optional-files.ts';
import type { Variables } from '../../../definition/index.ts';
import { type DatabaseName, takesSql, usualPortOf } from '../../database-kinds.ts';
import { filesIn } from '../../files.ts';
import { clientsIn, hasMainDatabase, withMainDatabase } from '../clients.ts';
import { filesBelow, has, quoteWord, type Stack, textIn, textOfAll, withoutComments } from './stack.ts';

const BUILD_FILE = /^(pom\.xml|build\.gradle(\.kts)?)$/;
const RUNNABLE = /(?<!-(plain|sources|javadoc|tests))\.[jw]ar$/;
const SETTINGS_FOLDERS = ['src/main/resources', 'src/main/resources/config'];
/** Profiles that are safe to activate locally. Other profiles may enable deployment services, such as a vault. */
const PROFILE_FOR_DEVELOPMENT = /^(?!.*(prod|test)).*(default|local|dev|postg|pg|mysql|maria|jdbc|\bdb\b)/i;
const EMBEDDED = /com\.h2database|hsqldb|org\.apache\.derby|sqlite-jdbc/;

/** The settings files, by their profile. The profile of the main file is empty. */
function settingsOf(modules: readonly string[]): ReadonlyMap<string, string> {
  const settings = new Map<string, string>();
  for (const within of modules.flatMap((module) => SETTINGS_FOLDERS.map((path) => posix.join(module, path))))
    for (const name of filesIn(within)) {
      const match = /^application(?:-([\w-]+))?\.(properties|ya?ml)$/.exec(name);
      if (match !== null) settings.set(match[1] ?? '', `${settings.get(match[1] ?? '') ?? ''}\n${withoutComments(textIn(within, name))}`);
    }
  return settings;
}

const serverIn = (settings = ''): DatabaseName | undefined =>
  clientsIn(/(?:jdbc|r2dbc):(?:postgresql|mysql|mariadb):/.exec(settings)?.[0] ?? '')[0];

/** The main database, and the variables that make the service use it in the place of an embedded database. */
function chooseDatabase(
  settings: ReadonlyMap<string, string>,
  clients: readonly DatabaseName[],
  variables: Variables,
  build: string,
): { main?: DatabaseName; env: Variables } {
  const general = settings.get('') ?? '';
  const active = /(?<![\w-])active\s*[:=]\s*['"]?(?:\$\{[\w.]+:)?([\w, -]+)/.exec(general)?.[1]?.split(/[, ]+/) ?? [];
  const named = serverIn([variables.SPRING_DATASOURCE_URL, ...active.map((name) => settings.get(name)), general].join('\n'));
  if (named !== undefined) return { main: named, env: {} };
  const profiles = [...settings.keys()].filter((name) => PROFILE_FOR_DEVELOPMENT.test(name) && serverIn(settings.get(name)) !== undefined);
  const profile = profiles.find((name) => serverIn(settings.get(name)) === 'postgres') ?? profiles[0];
  if (profile !== undefined)
    return { main: serverIn(settings.get(profile)) as DatabaseName, env: { SPRING_PROFILES_ACTIVE: [...active, profile].join() } };
  const main = clients.find(takesSql);
  if (main === undefined) return { env: {} };
  const scheme = main === 'postgres' ? 'postgresql' : build.includes('mariadb-java-client') ? 'mariadb' : 'mysql';
  const url = `jdbc:${scheme}://localhost:${usualPortOf(main)}/app`;
  // A `local` or `dev` profile may have other settings that the service needs to start.
  const local = active.length > 0 ? undefined : ['local', 'dev'].find((name) => settings.has(name));
  const used = [general, ...[...active, local ?? []].flat().map((name) => settings.get(name))].join('\n');
  const env = {
    ...(local !== undefined && { SPRING_PROFILES_ACTIVE: local }),
    SPRING_DATASOURCE_URL: url,
    SPRING_DATASOURCE_USERNAME: 'app',
    SPRING_DATASOURCE_PASSWORD: 'password',
    // With an empty value, Spring derives the setting from the URL.
    ...(/driver-?class-?name/i.test(used) && { SPRING_DATASOURCE_DRIVER_CLASS_NAME: '' }),
    ...(/database-?platform/i.test(used) && { SPRING_JPA_DATABASE_PLATFORM: '' }),
  };
  return { main, env };
}

/** Returns the largest jar first, because an application's jar contains the jars of its modules. */
function findJars(folder: string, modules: readonly string[]): readonly string[] {
  const outputs = modules.flatMap((module) => ['target', 'build/libs'].map((output) => posix.join(module, output)));
  const paths = outputs.flatMap((output) => filesIn(output).flatMap((name) => (RUNNABLE.test(name) ? posix.join(output, name) : [])));
  const sizeOf = (path: string): number => statOf(path)?.size ?? 0;
  return paths.toSorted((a, b) => sizeOf(b) - sizeOf(a)).map((path) => posix.relative(folder, path));
}

export function readSpring(folder: string, variables: Variables): Stack | null {
  if (textOfAll(folder, BUILD_FILE) === '') return null;
  const withBuildFile = filesBelow(folder, BUILD_FILE).map((path) => posix.join(folder, posix.dirname(path)));
  const modules = has(folder, 'src/main') ? [folder] : withBuildFile.filter((module) => has(module, 'src/main'));
  const buildFiles = [...new Set([folder, ...modules])].map((module) => textOfAll(module, BUILD_FILE));
  const build = buildFiles.join('\n').replace(/<!--.*?-->/gs, '');
  if (!/spring[-.]boot|springframework\.boot/.test(build) || modules.length === 0) return null;
  const [settings, jars] = [settingsOf(modules), findJars(folder, modules)];
  const isMaven = has(folder, 'pom.xml');
  const [wrapper, installed] = isMaven ? ['mvnw', 'mvn'] : ['gradlew', 'gradle'];
  const tool = has(folder, wrapper) ? `sh ${wrapper}` : installed;
  const install = `${tool} ${isMaven ? 'package -DskipTests' : 'bootJar'}`;
  const namesSqlite = /jdbc:sqlite:/.test(variables.SPRING_DATASOURCE_URL ?? settings.get('') ?? '');
  const clients = clientsIn(build).filter((kind) => !namesSqlite || !takesSql(kind));
  const { main, env } = namesSqlite ? { main: undefined, env: {} } : chooseDatabase(settings, clients, variables, build);
  const name = build.includes('sqlite-jdbc') ? 'SQLite' : 'an embedded database';
  const databases = main === undefined ? clients : withMainDatabase(main, clients);
  const run = `${tool} --offline ${isMaven ? 'spring-boot:run' : '--no-daemon bootRun'}`;
  return {
    name: 'Spring Boot',
    starts: [`SERVER_PORT=$PORT ${jars[0] === undefined ? run : `java -jar ${quoteWord(jars[0])}`}`],
    // Maven or Gradle runs the same code as the jar, but starts much more slowly.
    lastResorts: jars.length > 0 && modules.length === 1 ? [`SERVER_PORT=$PORT ${run}`] : [],
    schemas: [],
    migratesAtStart: true,
    databases,
    embedded: !hasMainDatabase(databases) && EMBEDDED.test(build) ? { name, isCertain: true } : undefined,
    env: { ...env, ...(build.includes('spring-boot-docker-compose') && { SPRING_DOCKER_COMPOSE_ENABLED: 'false' }) },
    install,
    missingBuild: jars.length === 0 && modules.length > 1 ? install : undefined,
    notes: [jars.length > 0 ? `Build the jar again after each change: ${install}` : `A built jar would start faster: ${install}`],
  };
}
