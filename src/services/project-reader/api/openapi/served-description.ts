/** Finds the description that a running service serves. Served JavaScript is searched as text, and never run. */
import { parseJson } from '../../../../base/core/index.ts';
import { attempt } from '../../../../base/node/attempt.ts';
import { listProjectFiles, readForSearch } from '../source/project-files.ts';
import type { ApiSource } from '../source/source.ts';
import { describeApi, isDescription, MAX_DESCRIPTION_BYTES } from './document.ts';
import { type Libraries, loadLibraries } from './libraries.ts';

/** What `findServedDescription` needs from outside the simulation. */
export interface DescriptionHints {
  /** Routes that the project's source names near its documentation. */
  readonly routes: readonly string[];
  /** Paths under which the project may mount all its routes. */
  readonly prefixes: readonly string[];
  /** Paths that the source names for a login or a registration. */
  readonly accountRoutes: readonly string[];
  readonly libraries: Libraries;
}

const USUAL_ROUTES = [
  ...['/docs', '/api-docs', '/documentation', '/swagger', '/doc', '/reference', '/openapi', '/api'],
  ...['/openapi.json', '/swagger.json', '/docs-json', '/api-json', '/docs/json', '/documentation/json'],
];
/** FastAPI, drf-spectacular, drf-yasg, springdoc, Springfox, rswag, L5-Swagger, Scramble and swaggo, in that order. */
const ROUTES_OF_OTHER_LANGUAGES = [
  ...['/openapi.json', '/api/schema/', '/schema/', '/api/v1/schema/', '/swagger/?format=openapi', '/v3/api-docs', '/v2/api-docs'],
  ...['/api-docs/v1/swagger.yaml', '/api-docs/v1/swagger.json', '/docs/api-docs.json', '/docs?api-docs.json', '/docs/api.json'],
  '/swagger/doc.json',
];
const USUAL_PREFIXES = ['', '/api', '/v1', '/api/v1'];
const DOCUMENTATION = /swagger|openapi|scalar|redoc|api-?docs?|apiReference/i;
const ACCOUNT_ROUTE = /(?:post\(|route\(|path:|url:)\s*['"`]([\w/-]{0,60}\b(?:log-?in|sign-?in|authenticate|register|sign-?up))['"`]/gi;
const MAX_SOURCE_BYTES = 200_000;
const MAX_REQUESTS = 150;
const TIMEOUT_MS = 30_000;

const toRoute = (text: string): string => `/${text.replace(/^\/+|\/+$/g, '')}`;
const captures = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map(([, captured]) => captured as string);

/** Call it before the simulation starts. */
export async function findDescriptionHints(folders: readonly string[]): Promise<DescriptionHints> {
  const routes = new Set<string>();
  const prefixes = new Set<string>();
  const accountRoutes = new Set<string>();
  for (const path of listProjectFiles(folders).filter((file) => /\.[cm]?[jt]s$|\.env\.(example|sample)$/.test(file))) {
    const text = readForSearch(path, MAX_SOURCE_BYTES);
    for (const prefix of captures(text, /(?:setGlobalPrefix\(|basePath\(|API_PREFIX\s*=)\s*['"`]?(\/?[a-z][\w/-]*)['"`\n]/g))
      prefixes.add(toRoute(prefix));
    for (const route of captures(text, ACCOUNT_ROUTE)) accountRoutes.add(toRoute(route));
    if (!DOCUMENTATION.test(text)) continue;
    const named = [
      ...captures(text, /(?:SwaggerModule\.setup\(|\.doc(?:31)?\(|routePrefix:|documentationPath:|jsonPath:)\s*['"`]([\w./-]+)['"`]/g),
      ...captures(text, /['"`}](\/[\w./-]{0,60}(?:docs?|swagger|openapi|reference|spec)[\w./-]{0,60})['"`]/gi),
      ...captures(text, /\.use\(\s*['"`]([\w./-]+)['"`],\s*swagger/gi),
    ];
    for (const route of named) if (!/\.[cm]?[jt]s$/.test(route)) routes.add(toRoute(route));
  }
  return {
    routes: [...routes].slice(0, 20),
    prefixes: [...prefixes].slice(0, 3),
    accountRoutes: [...accountRoutes].slice(0, 10),
    libraries: await loadLibraries(),
  };
}

/** The text from the brace at `start` to the brace that closes it. */
function cutObject(text: string, start: number): string {
  let depth = 0;
  let isInString = false;
  for (let at = start; at < text.length; at++) {
    const character = text[at];
    if (isInString && character === '\\') at++;
    else if (character === '"') isInString = !isInString;
    else if (!isInString && character === '{') depth++;
    else if (!isInString && character === '}' && --depth === 0) return text.slice(start, at + 1);
  }
  return '';
}

/** The text as JSON or YAML, and the JSON objects that a page or a script embeds. */
function listDocuments(text: string, libraries: Libraries): unknown[] {
  const json = parseJson(text);
  if (json !== undefined) return [json];
  if (/^["']?(openapi|swagger)["']?:/m.test(text)) {
    return attempt(() => [libraries.parseYaml(text)]) ?? [];
  }
  const page = text.replaceAll('&quot;', '"');
  const starts = [...page.matchAll(/(?<=\b(?:swaggerDoc|spec|content)"?\s?[:=]\s?)\{|\{(?=\s*"(?:openapi|swagger)")/g)];
  return starts.slice(0, 10).map(({ index }) => parseJson(cutObject(page, index)));
}

/** Where a documentation page may get its description. Addresses on other hosts are read as paths of the service. */
function listLinkedRoutes(page: string, route: string): string[] {
  const links = [
    ...captures(page.replaceAll('&quot;', '"'), /url["']?\s*[:=]\s*(?:\w+\()?["']([^"'\s]{1,200})["']/gi),
    ...captures(page, /src=["']([^"']{0,200}(?:swagger-ui-init|swagger-initializer)\.js)["']/g),
  ].filter((link) => !/\.(css|png|svg|ico|html)$|validator/.test(link));
  const bases = [`http://service${route}`, `http://service${route}/`];
  const linked = links.flatMap((link) => bases.flatMap((base) => (URL.canParse(link, base) ? new URL(link, base).pathname : [])));
  const folder = route.replace(/\/$/, '');
  return route.endsWith('.js') ? linked : [...linked, `${folder}-json`, `${folder}/json`, `${folder}/swagger-ui-init.js`];
}

async function download(url: string): Promise<{ readonly text: string; readonly redirect: string | null }> {
  try {
    const response = await fetch(url, { redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS) });
    const [text, location] = [await response.text(), response.headers.get('location')];
    const isUsable = response.ok && text.length <= MAX_DESCRIPTION_BYTES;
    return { text: isUsable ? text : '', redirect: location === null ? null : new URL(location, url).pathname };
  } catch {
    return { text: '', redirect: null };
  }
}

/** `log` is what the service has printed: it often names the address of its documentation. Returns null if nothing is served. */
export async function findServedDescription(
  service: { readonly url: string },
  hints: DescriptionHints & { readonly log?: string; readonly isAnyFramework?: boolean },
): Promise<ApiSource | null> {
  const logged = captures(hints.log ?? '', /https?:\/\/[^/\s]+(\/[\w./-]*(?:doc|swagger|openapi|reference)[\w/-]*(?:\.\w+)?)/gi);
  const prefixes = [...new Set(['', ...hints.prefixes, ...USUAL_PREFIXES])];
  const withPrefixes = (routes: readonly string[]) => prefixes.flatMap((prefix) => routes.map((route) => prefix + route));
  const queue = [
    ...logged,
    ...(hints.isAnyFramework === true ? ROUTES_OF_OTHER_LANGUAGES : []),
    ...withPrefixes(hints.routes),
    ...withPrefixes(USUAL_ROUTES),
    '/',
  ];
  const visited = new Set<string>();
  for (let route = queue.shift(); route !== undefined && visited.size < MAX_REQUESTS; route = queue.shift()) {
    if (visited.has(route)) continue;
    visited.add(route);
    const { text, redirect } = await download(service.url + route);
    if (redirect !== null) queue.unshift(redirect);
    if (!DOCUMENTATION.test(text)) continue;
    const document = listDocuments(text, hints.libraries).find(isDescription);
    const source = document === undefined ? null : describeApi(document, route, hints.libraries);
    if (source !== null && source.endpoints.length > 0) {
      const above = prefixes.filter((prefix) => prefix !== '' && route.startsWith(`${prefix}/`));
      return { ...source, basePaths: [...new Set([...source.basePaths, '', ...above, ...hints.prefixes])] };
    }
    queue.unshift(...listLinkedRoutes(text, route));
  }
  return null;
}
