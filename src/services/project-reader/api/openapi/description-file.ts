/** Finds and reads an OpenAPI file. */
import { basename, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LightconeError, parseJson } from '../../../../base/core/index.ts';
import { fileError, readInputFile } from '../../../../base/node/input-file.ts';
import { type Fields, listObjects } from '../source/json.ts';
import { listProjectFiles, readForSearch } from '../source/project-files.ts';
import type { ApiSource } from '../source/source.ts';
import { describeApi, isDescription, MAX_DESCRIPTION_BYTES } from './document.ts';
import { type Libraries, loadLibraries } from './libraries.ts';
import { lookUpPointer } from './schemas.ts';

const EXTENSION = /\.(json|ya?ml)$/i;
const NO_DESCRIPTION = /(^|[\\/])(tests?|__tests__|fixtures|mocks?)[\\/]|lock\.(json|yaml)$/;

const firstLine = (error: unknown): string => ((error as Error).message.split('\n')[0] ?? '').replace(/[.:]$/, '');

/** The file in these folders that has an OpenAPI version and paths. Of several, one with a usual name, and then the shallowest. */
export function findDescriptionFile(folders: readonly string[]): string | null {
  const files = listProjectFiles(folders).filter((path) => EXTENSION.test(path) && !NO_DESCRIPTION.test(path));
  const hasUsualName = (path: string): boolean => /openapi|swagger|api/i.test(basename(path));
  const found = [...files.filter(hasUsualName), ...files.filter((path) => !hasUsualName(path))].find((path) => {
    const text = readForSearch(path, MAX_DESCRIPTION_BYTES);
    return /(^|[{,]\s*)["']?(openapi|swagger)["']?\s*:\s*["']?[23]\./m.test(text) && /(^|")paths["']?\s*:(?!\s*\{\s*\})/m.test(text);
  });
  return found ?? null;
}

function parseFile(path: string, libraries: Libraries): unknown {
  const text = readInputFile(path, MAX_DESCRIPTION_BYTES, 'give a description of fewer routes');
  try {
    return parseJson(text) ?? libraries.parseYaml(text);
  } catch (error) {
    throw fileError(path, `is neither JSON nor YAML: ${firstLine(error)}`);
  }
}

const listReferences = (document: unknown): { $ref?: string }[] => listObjects(document).filter(({ $ref }) => typeof $ref === 'string');

const isLocalFile = (reference: string): boolean => !/^([a-z][a-z0-9+.-]*:|[\\/]{2}|#)/i.test(reference);

/** Copies into the document what it refers to in other files. Other references that it cannot follow are hidden from the bundler. */
async function bundle(document: Fields, path: string, libraries: Libraries): Promise<Fields> {
  if (!listReferences(document).some(({ $ref = '' }) => isLocalFile($ref))) return document;
  const { $RefParser } = await import('@apidevtools/json-schema-ref-parser');
  const hideUnresolvable = (part: unknown): unknown => {
    for (const object of listReferences(part)) {
      const { $ref = '' } = object;
      if (isLocalFile($ref) || lookUpPointer(part as Fields, $ref) !== undefined) continue;
      delete object.$ref;
      Object.assign(object, { 'x-unresolved': $ref });
    }
    return part;
  };
  let failure: unknown;
  const read = ({ url }: { url: string }): string => {
    const file = url.startsWith('file:') ? fileURLToPath(url) : decodeURIComponent(url);
    try {
      if (!EXTENSION.test(file)) throw fileError(path, `refers to ${file}, which is neither a JSON nor a YAML file`);
      return JSON.stringify(hideUnresolvable(parseFile(file, libraries)));
    } catch (error) {
      failure ??= error;
      throw error;
    }
  };
  try {
    const resolvers = { http: false, file: false, local: { order: 1, canRead: true, read } } as const;
    const bundled = await new $RefParser().bundle(resolve(path), hideUnresolvable(document) as object, { resolve: resolvers });
    return JSON.parse(JSON.stringify(bundled).replaceAll('"x-unresolved":', '"$ref":')) as Fields;
  } catch (error) {
    throw failure instanceof LightconeError ? failure : fileError(path, `has a reference that cannot be followed: ${firstLine(error)}`);
  }
}

/** Reads OpenAPI 2, 3.0 or 3.1, in JSON or YAML. Throws LC_FILE. */
export async function readDescription(path: string): Promise<ApiSource> {
  const libraries = await loadLibraries();
  const document = parseFile(path, libraries);
  if (!isDescription(document)) throw fileError(path, 'is no OpenAPI description: it needs `openapi` or `swagger`, and `paths`');
  const bundled = await bundle(document, path, libraries);
  let source: ApiSource;
  try {
    source = describeApi(bundled, path, libraries);
  } catch (error) {
    throw fileError(path, `is no valid OpenAPI description: ${firstLine(error)}`);
  }
  if (source.endpoints.length === 0) throw fileError(path, 'describes no operation');
  return source;
}
