/**
 * Finds the addresses of servers in the usual configuration files of a project. They are in many languages, so they are read line by
 * line: a setting belongs to the lines above it that are indented less, to its section, and to the name of its file.
 */
import { basename, join } from 'node:path';
import { entriesOf, readSavedText } from '../../base/node/optional-files.ts';
import {
  type Address,
  addressInText,
  isAboutDatabase,
  parseLocation,
  portIn,
  type ServerKind,
  serverKindIn,
  type Variables,
} from './addresses.ts';

export interface AddressInFile extends Address {
  readonly path: string;
  readonly line: number;
  /** The setting's key and its parent keys, separated by spaces. */
  readonly keys: string;
  /** Present if the address is only the default of this environment variable. */
  readonly variable?: string | undefined;
}

export interface Configuration {
  readonly addresses: readonly AddressInFile[];
  /** The defaults that the files have for environment variables with an address. */
  readonly defaults: Variables;
}

const MAX_FILE_BYTES = 256 * 1024;
const MOST_FILES = 200;
const MOST_FOLDERS = 400;
const DEEPEST = 5;
const LONGEST_LINE = 2000;
const SKIPPED_FOLDER =
  /^\.|^(node_modules|vendor|venv|env|site-packages|__pycache__|dist|build|target|tmp|log|storage|public|static|assets|locales?|lang|docs?|lightcone|tests?|spec|migrations?)$/;
const CONFIG_FOLDER = /^(config|configs|conf|settings|environments|initializers)$/;
const CONFIG_EXTENSION = /\.(php|json|toml|ini|ya?ml|properties|py|rb|exs|[cm]?[jt]s|conf|cfg)$/;
const CONFIG_FILE =
  /^(application.*\.(properties|ya?ml)|appsettings.*\.json|(\w*settings|config|configuration|database|db|wp-config|LocalSettings|knexfile|ormconfig|alembic|app(?=\.ini))(\.local|\.inc)?\.\w+)$/;
const EXAMPLE_FILE = /[._-](example|sample|dist|template)\b/;

/** Nearest first. */
function configFilesIn(root: string): readonly string[] {
  const [folders, files] = [[{ path: root, depth: 0 }], [] as string[]];
  for (const { path, depth } of folders) {
    for (const entry of entriesOf(path)) {
      const isConfig = CONFIG_FOLDER.test(basename(path)) || CONFIG_FILE.test(entry.name);
      if (!entry.isDirectory()) {
        if (isConfig && CONFIG_EXTENSION.test(entry.name) && !EXAMPLE_FILE.test(entry.name)) files.push(join(path, entry.name));
      } else if (depth < DEEPEST && folders.length < MOST_FOLDERS && !SKIPPED_FOLDER.test(entry.name))
        folders.push({ path: join(path, entry.name), depth: depth + 1 });
    }
  }
  return files;
}

interface Setting {
  readonly line: number;
  readonly key: string;
  /** The literal value, or the default of `variable`. */
  readonly value: string;
  readonly variable: string | undefined;
  /** The keys that enclose it, innermost first. */
  readonly scope: readonly string[];
  /** Settings with the same block belong to one server. */
  readonly block: string;
}

const COMMENT = /^\s*(#|\/\/|;|\*|\/\*)/;
/** `key: value`, `'key' => value`, `key = value` and `define('KEY', value)`. */
const ASSIGNMENT =
  /^[\s{(-]*(?:define\s*\(\s*['"](\w+)['"]\s*,|(?:(?:const|let|var|export)\s+)*[$:]?['"]?([\w.[\]'"-]*?\w)['"\]]*\s*(?:=>|[:=]))\s*(.*)$/;
/** `ENV.fetch("NAME")`, `os.environ['NAME']`, `env('NAME')`, `process.env.NAME` and `${NAME:default}`. */
const VARIABLE = /(?:env\w*(?:\.\w+)?\s*[([]\s*['"]|env\.|config\(['"]|\$\{)([A-Z][A-Z\d_]+)\b['"]?(.*)/i;

function readValue(text: string): Pick<Setting, 'value' | 'variable'> {
  const [, variable, rest = text] = VARIABLE.exec(text) ?? [];
  const quoted = /(['"`])(.*?)\1/.exec(rest);
  if (variable === undefined) return { variable, value: (quoted?.[2] ?? rest.replace(/\s+#.*|[\s,;)}]+$/g, '')).trim() };
  return { variable, value: /^:-?([^}]*)\}/.exec(rest)?.[1] ?? quoted?.[2] ?? /\b\d{2,5}\b/.exec(rest)?.[0] ?? '' };
}

/** The places where a further setting begins within a line, as in `{ "host": "db", "port": 5433 }`. */
const NEXT_IN_LINE = /(?<=(?<!\$)[{[,])(?=\s*['"]?[a-z]\w*['"]?\s*(?::(?![/\d])|=>))/i;

/** Each setting of the text, as if it stood on its own line. Its `indent` also counts the brackets that are open before it. */
function piecesOf(text: string): readonly { readonly written: string; readonly line: number; readonly indent: number }[] {
  return text.split('\n').flatMap((whole, index) => {
    if (whole.trim() === '' || whole.length > LONGEST_LINE || COMMENT.test(whole)) return [];
    let indent = whole.search(/\S/);
    return whole.split(NEXT_IN_LINE).map((written) => {
      const piece = { written: written.trimEnd(), line: index + 1, indent };
      indent += written.split(/[{[]/).length - written.split(/[}\]]/).length;
      return piece;
    });
  });
}

function settingsIn(text: string, path: string): readonly Setting[] {
  const settings: Setting[] = [];
  let section = { key: '', id: -1 };
  let parents: { readonly indent: number; readonly key: string; readonly id: number }[] = [];
  // YAML needs no quotes, so every word of it is a literal. In code, a word without quotes is a name.
  const isCode = /\.(php|py|rb|exs|[cm]?[jt]s)$/.test(path);
  for (const [id, { written, line, indent }] of piecesOf(text).entries()) {
    const header = /^\[+([\w. -]+)\]+$/.exec(written)?.[1];
    if (header !== undefined) section = { key: header, id };
    parents = parents.filter((parent) => parent.indent < indent);
    const [, defined, key = defined, rest = ''] = ASSIGNMENT.exec(written) ?? [];
    if (key !== undefined) {
      const scope = [...parents.map((parent) => parent.key).reverse(), section.key, basename(path)];
      const block = `${parents.at(-1)?.id ?? section.id} ${key.replace(/^db_type$|[a-z]+$/i, '')}`;
      const { value, variable } = readValue(rest);
      const isName = isCode && variable === undefined && !/['"`]/.test(rest) && portIn(value) === undefined;
      settings.push({ line, key, value: isName ? '' : value, variable, scope, block });
    }
    parents.push({ indent, key: key ?? '', id });
  }
  return settings;
}

const HOST_KEY = /(host(name)?|server|addr(ess)?|socket)$/i;
const PORT_KEY = /(^|[^a-z]|db)port$/i;
const DRIVER_KEY = /(adapter|engine|driver|dialect|client|type|backend)$/i;
/** The hosts of links in mail, and of the service itself. */
const NOT_A_SERVER = /url_options|asset|allowed/i;

const wordsIn = (key: string): string => key.replace(/([a-z])([A-Z])/g, '$1_$2').replace(/^db/i, 'db_');

/** Null if the setting is not about a server. */
function kindOfSetting({ key, scope, block, variable = '' }: Setting, all: readonly Setting[]): ServerKind | undefined | null {
  if ([key, ...scope].some((name) => NOT_A_SERVER.test(name))) return null;
  const driver = all.find((other) => other.block === block && DRIVER_KEY.test(other.key))?.value ?? '';
  const names = [key, variable, driver, ...scope].map(wordsIn);
  return names.map(serverKindIn).find(Boolean) ?? (names.some(isAboutDatabase) ? undefined : null);
}

function addressOf(setting: Setting, all: readonly Setting[]): Address | null {
  const { key, value, block } = setting;
  const inText = addressInText(value, wordsIn(key));
  if (inText !== null) return inText;
  const isPort = PORT_KEY.test(wordsIn(key));
  const kind = value !== '' && (isPort || HOST_KEY.test(key)) ? kindOfSetting(setting, all) : null;
  if (kind === null) return null;
  const sibling = (pattern: RegExp): Setting | undefined => all.find((other) => other.block === block && pattern.test(wordsIn(other.key)));
  const needsTls = /^(true|require|verify)/i.test(sibling(/(ssl_?mode|ssl|tls)$/i)?.value ?? '');
  if (!isPort) {
    const location = parseLocation(value);
    return location && { ...location, kind, port: location.port ?? portIn(sibling(PORT_KEY)?.value), needsTls };
  }
  const host = sibling(HOST_KEY);
  // The literal host of the same block already stands for this port.
  const isCovered = host !== undefined && host.value !== '' && (host.variable === undefined) === (setting.variable === undefined);
  return portIn(value) === undefined || (isCovered && setting.variable === undefined)
    ? null
    : { kind, host: undefined, port: portIn(value), socket: undefined, needsTls };
}

export function parseConfiguration(text: string, path: string): Configuration {
  const settings = settingsIn(text, path);
  const found = settings.flatMap((setting) => {
    const address = addressOf(setting, settings);
    return address === null ? [] : [{ setting, address }];
  });
  return {
    addresses: found.map(({ setting: { line, variable, key, scope }, address }) => ({
      ...address,
      path,
      line,
      variable,
      keys: [key, ...scope.slice(0, -1)].join(' '),
    })),
    defaults: Object.fromEntries(
      found.flatMap(({ setting: { variable, value } }) => (variable === undefined ? [] : [[variable, value]])).reverse(),
    ),
  };
}

/** `folders` are those in which services and setup steps start. */
export function readConfiguration(folders: readonly string[]): Configuration {
  const paths = [...new Set([...new Set(folders)].flatMap(configFilesIn))].slice(0, MOST_FILES);
  const files = paths.map((path) => parseConfiguration(readSavedText(path, MAX_FILE_BYTES) ?? '', path));
  return {
    addresses: files.flatMap(({ addresses }) => addresses),
    defaults: Object.assign({}, ...files.map(({ defaults }) => defaults).reverse()),
  };
}
