/** Which files need not be put back between experiments. A file that no rule here names is always put back. */

/** What tools derive from source code, or keep about their own process. */
const TOOL_FILES = [
  '__pycache__',
  'node_modules/\\.(cache|vite[\\w-]*)',
  '(node|v8)-compile-cache[^/]*',
  'tsx-\\d+',
  'jest_\\w+',
  // Vitest's transformed modules.
  'tmp/[\\w-]{21}/(ssr|client|web)',
  '\\.next/(dev/)?(static|types|build|trace|cache/(?!fetch-cache$)[^/]+|server/(vendor-)?chunks)',
  '\\.next/(?!standalone/).*(\\.js|\\.map|manifest\\.json)',
  '\\.(nuxt|svelte-kit|gradle|m2)',
  '\\.npm/_(cacache|logs)',
  '\\.cache/go-build',
  'hsperfdata_[^/]+',
  // The metrics files of the Prometheus client for Python, named by process id.
  '(counter|gauge_[a-z]+|histogram|summary)_\\d+\\.db',
  'tmp/cache/(bootsnap[^/]*|assets)',
  'storage/framework/views',
  'templates_c',
  // Symfony.
  'var/cache/(dev|prod|test)/(?!pools$|sessions$|http_cache$)[^/]+',
];
const TOOL_FILE = new RegExp(`/(${TOOL_FILES.join('|')})$`);
const LARGEST_RESTORED_LOG = 2 ** 20;

export const isLog = (path: string): boolean => path.endsWith('.log');
/** Matches a write-ahead log of LevelDB or RocksDB, such as 000003.log. */
export const isWriteAheadLog = (path: string): boolean => /\/\d+\.log$/.test(path);

/** Whether the entry stays as the services leave it, with all that it contains. */
export const isNeverPutBack = (path: string, bytes: number): boolean =>
  TOOL_FILE.test(path) || (isLog(path) && bytes > LARGEST_RESTORED_LOG);

export const isCode = (path: string): boolean => /\.(php|[cm]?js|css|map|py|rb|java|class|wasm)$/.test(path);

/** Whether it is worth an experiment to see if the file is a cache. */
export const mayBeCache = (path: string): boolean =>
  /(?<![a-z])(caches?|compiled)(?![a-z])/i.test(path) || (isCode(path) && /\/\.?(build|dist|generated)\//.test(path));
