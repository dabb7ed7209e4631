/** The options of `node` in a service's start command and in NODE_OPTIONS: which ones load something, and which ones do not matter. */

export interface NodeOption {
  /** The long name, such as `--require` for `-r`. */
  readonly name: string;
  /** Null for a switch. */
  readonly value: string | null;
}

const ALIASES: { readonly [name: string]: string } = { '-r': '--require', '-C': '--conditions', '--experimental-loader': '--loader' };
const NAMES_FILE = ['--require', '--import', '--loader', '--env-file', '--env-file-if-exists'];
/** These may have their value as the next word. */
const TAKES_VALUE = [
  ...NAMES_FILE,
  '--conditions',
  '--watch-path',
  '--title',
  '--disable-warning',
  '--unhandled-rejections',
  '--dns-result-order',
];
/** Memory, warnings, debugging, certificates, and what Node.js 24 does by default. */
const WITHOUT_EFFECT = new RegExp(
  `^--(${[
    'max-(old|semi)-space-size(-percentage)?|max-heap-size|optimize-for-size|gc-interval|stack-trace-limit',
    'enable-source-maps|(no-|trace-)(warnings|deprecation)|trace-(uncaught|exit)|disable-warning|title',
    'inspect(-port)?|report-.*|heapsnapshot-.*|(cpu|heap)-prof.*|watch(-path|-preserve-output)?',
    'use-(openssl|system|bundled)-ca|tls-m(in|ax)-.*|dns-result-order|no-network-family-autoselection|no-node-snapshot',
    'experimental-(strip-types|transform-types|modules|json-modules|sqlite|fetch|require-module|detect-module|specifier-resolution)',
  ].join('|')})$`,
);

export const namesFile = ({ name }: NodeOption): boolean => NAMES_FILE.includes(name);

export const canBeSimulated = (option: NodeOption): boolean =>
  namesFile(option) ||
  WITHOUT_EFFECT.test(option.name) ||
  (option.name === '--unhandled-rejections' && /^(throw|strict)$/.test(option.value ?? ''));

/** Reads options up to the first word that is none. `rest` begins with that word. */
export function parseNodeOptions(words: readonly string[]): { readonly options: readonly NodeOption[]; readonly rest: readonly string[] } {
  const options: NodeOption[] = [];
  let at = 0;
  for (; words[at]?.startsWith('-'); at++) {
    const [, written = '', attached] = /^([^=]*)(?:=(.*))?$/s.exec(words[at] as string) ?? [];
    const name = ALIASES[written] ?? written.replaceAll('_', '-');
    options.push({ name, value: attached ?? (TAKES_VALUE.includes(name) ? (words[++at] ?? null) : null) });
  }
  return { options, rest: words.slice(at) };
}

/** As Node.js splits NODE_OPTIONS: at spaces outside double quotes, within which a backslash escapes. */
export const splitNodeOptions = (text: string): readonly string[] =>
  (text.match(/(?:[^ "]|"(?:\\.|[^"\\])*")+/gs) ?? []).map((word) =>
    word.replace(/"((?:\\.|[^"\\])*)"/gs, (_, quoted: string) => quoted.replace(/\\(.)/gs, '$1')),
  );
