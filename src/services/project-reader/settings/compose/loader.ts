/**
 * Loads compose files into one model, in the order of compose-go:
 * 1. A file's values are interpolated, its short forms expanded, and its paths resolved.
 * 2. Each service is merged onto the service that it `extends`.
 * 3. The file is merged onto the projects that it includes, and onto the files before it.
 * Where Compose would stop with an error, the loader adds a note and reads the rest.
 */
import { posix } from 'node:path';
import { YAMLError } from 'yaml';
import { isFile, readSavedText } from '../../../../base/node/optional-files.ts';
import { expandVariables, type Variables } from '../../../definition/index.ts';
import { MAX_FILE_BYTES, pathFrom } from '../../files.ts';
import {
  type ComposeDocument,
  type Fields,
  fieldsOf,
  isMapping,
  listOf,
  mapValues,
  mergeFields,
  parseCompose,
  resetsBelow,
} from './document.ts';
import { parseComposeEnv } from './env-syntax.ts';

/** A command line, or its words. Variables stay as they are written. */
export type ComposeCommand = string | readonly string[];

/** Paths begin at the working directory, except `dockerfile`, which begins at the context. */
export interface ComposeService {
  readonly image?: string;
  readonly build?: { readonly context?: string; readonly dockerfile?: string };
  readonly command?: ComposeCommand;
  readonly entrypoint?: ComposeCommand;
  readonly profiles: readonly string[];
  /** Undefined: the variable has no value, and the project does not supply one. */
  readonly environment: Partial<Variables>;
  readonly env_file: readonly { readonly path: string; readonly isRequired: boolean }[];
  /** The published ports. */
  readonly ports: readonly number[];
  /** The source of each target. Null: it is no path of the project. */
  readonly volumes: { readonly [target: string]: string | null };
  /** The name of the config at each target. */
  readonly configs: Variables;
}

export interface ComposeModel {
  readonly services?: { readonly [name: string]: ComposeService };
  /** The file of each config. Null: it has none. */
  readonly configs?: { readonly [name: string]: string | null };
}

export interface LoadContext {
  /** Where relative paths begin. */
  readonly folder: string;
  readonly variables: Variables;
  /** The files and services that have led here. */
  readonly chain: readonly string[];
  readonly notes: Set<string>;
  readEnvText(path: string): string;
}

const textOf = (value: unknown): string => (typeof value === 'object' ? '' : String(value ?? ''));
const expand = (value: unknown, { variables }: LoadContext): string => expandVariables(textOf(value), (name) => variables[name], 'compose');
const locate = (value: unknown, context: LoadContext): string => pathFrom(context.folder, expand(value, context));

function readDocuments(path: string, { notes }: LoadContext): readonly ComposeDocument[] {
  const text = readSavedText(path, MAX_FILE_BYTES);
  if (text === undefined) notes.add(`Not read: ${path}, which is ${isFile(path) ? 'too large or not readable' : 'not a local file'}.`);
  try {
    return parseCompose(text ?? '');
  } catch (error) {
    // The parser's own message quotes the line, which may hold a secret.
    const line = error instanceof YAMLError ? ` (line ${error.linePos?.[0].line})` : '';
    notes.add(`Not read: ${path}, which is not valid YAML${line}.`);
    return [];
  }
}

function normalizeEnvironment(environment: unknown, context: LoadContext): Fields {
  const entries = Array.isArray(environment)
    ? environment.map((line) => expand(line, context).split(/=(.*)/s, 2))
    : Object.entries(fieldsOf(environment)).map(([name, value]) => (value === null ? [name] : [name, expand(value, context)]));
  return Object.fromEntries(entries.map(([name = '', value = context.variables[name]]) => [name, value]));
}

function normalizeVolume(volume: unknown, context: LoadContext): readonly [target: string, source: string | null] {
  const [source = '', target] = isMapping(volume)
    ? [volume.source, volume.target].map((part) => expand(part, context))
    : expand(volume, context).split(':');
  const isBind = isMapping(volume) ? volume.type === 'bind' : /^[./]/.test(source) && target !== undefined;
  return [posix.join(target ?? source, '.'), isBind ? pathFrom(context.folder, source) : null];
}

function normalizeService(service: Fields, context: LoadContext): Fields {
  const text = (value: unknown): string => expand(value, context);
  const unescapeDollars = (word: unknown): string => textOf(word).replaceAll('$$', '$');
  const command = (value: unknown): ComposeCommand => (Array.isArray(value) ? value.map(unescapeDollars) : unescapeDollars(value));
  const optional = (fields: Fields, key: string, read: (value: unknown) => unknown): Fields =>
    fields[key] === undefined || fields[key] === null ? {} : { [key]: read(fields[key]) };
  const build = isMapping(service.build) ? service.build : { context: service.build };
  return {
    ...optional(service, 'image', text),
    ...optional(service, 'build', () => ({
      ...optional(build, 'context', (path) => locate(path, context)),
      ...optional(build, 'dockerfile', text),
    })),
    ...optional(service, 'command', command),
    ...optional(service, 'entrypoint', command),
    profiles: listOf(service.profiles).map(text),
    environment: normalizeEnvironment(service.environment, context),
    env_file: listOf(service.env_file).map((file) => ({
      path: locate(fieldsOf(file).path ?? file, context),
      isRequired: text(fieldsOf(file).required) !== 'false',
    })),
    ports: listOf(service.ports)
      .map((port) => Number.parseInt(isMapping(port) ? text(port.published) : (text(port).split(':').at(-2) ?? ''), 10))
      .filter((port) => port > 0),
    volumes: Object.fromEntries(listOf(service.volumes).map((volume) => normalizeVolume(volume, context))),
    configs: Object.fromEntries(
      listOf(service.configs)
        .map(fieldsOf)
        .map(({ source, target }) => [text(target), text(source)]),
    ),
  };
}

function loadService(name: string, path: string, document: ComposeDocument, context: LoadContext): Fields {
  const service = fieldsOf(document.fields.services)[name] ?? {};
  if (!isMapping(service)) {
    context.notes.add(`Not read: the service ${name} in ${path}, which is not a mapping.`);
    return normalizeService({}, context);
  }
  const own = normalizeService(service, context);
  if (service.extends === undefined) return own;
  const { file, service: written = service.extends } = fieldsOf(service.extends);
  const baseName = expand(written, context);
  const basePath = file === undefined ? path : locate(file, context);
  const documents = file === undefined ? [document] : readDocuments(basePath, context);
  const baseDocument = documents.find(({ fields }) => Object.hasOwn(fieldsOf(fields.services), baseName));
  const chain = [...context.chain, `${path}#${name}`];
  if (baseDocument === undefined || chain.includes(`${basePath}#${baseName}`)) {
    const reason = baseDocument === undefined ? 'was not found' : 'leads back to it';
    context.notes.add(`Not read: \`extends\` of ${name} in ${path}, because the service ${baseName} of ${basePath} ${reason}.`);
    return own;
  }
  const folder = file === undefined ? context.folder : posix.dirname(basePath);
  const base = loadService(baseName, basePath, baseDocument, { ...context, folder, chain });
  return mergeFields(base, own, resetsBelow(resetsBelow(document.resets, 'services'), name));
}

function loadInclude(include: unknown, context: LoadContext): Fields {
  const { path = include, project_directory: directory, env_file: envFile } = fieldsOf(include);
  const paths = listOf(path).map((each) => locate(each, context));
  const folder = directory === undefined ? posix.dirname(paths[0] ?? '.') : locate(directory, context);
  const envFiles = envFile === undefined ? [posix.join(folder, '.env')] : listOf(envFile).map((each) => locate(each, context));
  const defaults = parseComposeEnv(envFiles.map(context.readEnvText).join('\n'), context.variables);
  return { ...loadCompose(paths, { ...context, folder, variables: { ...defaults, ...context.variables } }) };
}

/** Later files override earlier ones. */
export function loadCompose(paths: readonly string[], outer: LoadContext): ComposeModel {
  let model: Fields = {};
  for (const path of paths) {
    if (outer.chain.includes(path)) {
      outer.notes.add(`Not read again: ${path}, which includes itself.`);
      continue;
    }
    const context = { ...outer, chain: [...outer.chain, path] };
    for (const document of readDocuments(path, context)) {
      const { include, services, configs } = document.fields;
      if (!isMapping(services) && include === undefined) context.notes.add(`No services were found in ${path}.`);
      for (const each of listOf(include)) model = mergeFields(model, loadInclude(each, context));
      const own = {
        services: mapValues(services, (_, name) => loadService(name, path, document, context)),
        configs: mapValues(configs, (config) => (fieldsOf(config).file === undefined ? null : locate(fieldsOf(config).file, context))),
      };
      model = mergeFields(model, own, document.resets);
    }
  }
  const withContext = (service: Fields): Fields => (service.build ? mergeFields({ build: { context: outer.folder } }, service) : service);
  return { ...model, services: mapValues(model.services, (service) => withContext(fieldsOf(service))) } as ComposeModel;
}
