/** The options of `node` in a service's start command and in NODE_OPTIONS: which ones load something, and which ones cannot be simulated. */

export interface NodeOption {
  /** The long name, such as `--require` for `-r`. */
  readonly name: string;
  /** Null for a switch. */
  readonly value: string | null;
}

const ALIASES: { readonly [name: string]: string } = {
  '-r': '--require',
  '-C': '--conditions',
  '--experimental-loader': '--loader',
  '-e': '--eval',
  '-p': '--print',
  '-pe': '--print',
  '-v': '--version',
};
const NAMES_FILE = ['--require', '--import', '--loader', '--env-file', '--env-file-if-exists'];
/** These may have their value as the next word. */
const TAKES_VALUE = [
  ...NAMES_FILE,
  '--conditions',
  '--eval',
  '--input-type',
  '--watch-path',
  '--title',
  '--disable-warning',
  '--unhandled-rejections',
  '--dns-result-order',
];
/** They change what a service's code does, and hold for a whole real process. The others concern memory, warnings, debugging and the like. */
const CHANGES_BEHAVIOUR =
  /^--(conditions|preserve-symlinks.*|permission|frozen-intrinsics|disable-proto|throw-deprecation|insecure-http-parser|eval|print|run|test)$/;

export const namesFile = ({ name }: NodeOption): boolean => NAMES_FILE.includes(name);

export const canBeSimulated = ({ name, value }: NodeOption): boolean =>
  name === '--unhandled-rejections' ? value === 'throw' || value === 'strict' : !CHANGES_BEHAVIOUR.test(name);

/** Reads options up to the first word that is none. `rest` begins with that word. */
export function parseNodeOptions(words: readonly string[]): { readonly options: readonly NodeOption[]; readonly rest: readonly string[] } {
  const options: NodeOption[] = [];
  let at = 0;
  for (; words[at]?.startsWith('-'); at++) {
    if (words[at] === '--') return { options, rest: words.slice(at + 1) };
    const [, written = '', attached] = /^([^=]*)(?:=(.*))?$/s.exec(words[at] as string) ?? [];
    const name = ALIASES[written] ?? written.replaceAll('_', '-');
    // `--print` may also stand before `--eval`.
    const takesValue = TAKES_VALUE.includes(name) || (name === '--print' && words[at + 1]?.startsWith('-') === false);
    options.push({ name, value: attached ?? (takesValue ? (words[++at] ?? null) : null) });
  }
  return { options, rest: words.slice(at) };
}

/** As Node.js splits NODE_OPTIONS: at spaces outside double quotes, within which a backslash escapes. */
export const splitNodeOptions = (text: string): readonly string[] =>
  (text.match(/(?:[^ "]|"(?:\\.|[^"\\])*")+/gs) ?? []).map((word) =>
    word.replace(/"((?:\\.|[^"\\])*)"/gs, (_, quoted: string) => quoted.replace(/\\(.)/gs, '$1')),
  );

/** The simulator compiles TypeScript itself. */
const TYPESCRIPT_LOADER =
  /(^|\/node_modules\/)(tsx|ts-node|ts-node-maintained|@poppinss\/ts-exec|@swc-node\/register|@swc\/register|esbuild-register|tsconfig-paths)(\/|$)/;

export const isTypeScriptLoader = (specifier: string): boolean => TYPESCRIPT_LOADER.test(specifier);
