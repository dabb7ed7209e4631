/**
 * Finds options that `node` does not have. The simulator ignores most options, so a misspelt preload would go unnoticed. Node.js
 * lists only the options that NODE_OPTIONS allows, so `node` itself is asked about any other, such as one of V8.
 */
import { spawnSync } from 'node:child_process';
import { getOrCreate, nearest } from '../../base/core/index.ts';
import { canBeSimulated, type NodeOption, namesFile } from './node-options.ts';

/** Other complaints, such as about an option that needs a second one, may be due to asking about one option alone. */
const REFUSAL = /: bad option: |is an invalid negation/;
const refusedWords = new Map<string, boolean>();

const wordOf = ({ name, value }: NodeOption): string => (value === null ? name : `${name}=${value}`);

function isRefused(word: string): boolean {
  return getOrCreate(refusedWords, word, () => {
    // With `--version`, node parses its options and runs nothing.
    const { stderr } = spawnSync(process.execPath, ['--version', word], { env: {}, encoding: 'utf8' });
    return REFUSAL.test(stderr ?? '');
  });
}

/** The end of a sentence about the first option that `node` refuses, or null. Call it outside the simulation. */
export function describeUnknownOption(options: readonly NodeOption[]): string | null {
  if (options.length === 0) return null;
  const listed = [...process.allowedNodeEnvironmentFlags];
  const isKnown = (option: NodeOption): boolean => namesFile(option) || !canBeSimulated(option) || listed.includes(option.name);
  const unknown = options.find((option) => !isKnown(option) && isRefused(wordOf(option)));
  if (unknown === undefined) return null;
  const near = nearest(unknown.name, [...listed, '--env-file', '--env-file-if-exists']);
  const remedy = near === null ? 'correct it or leave it out' : `did you mean ${near}?`;
  return `has ${JSON.stringify(wordOf(unknown))}, which is not an option of node ${process.version}: ${remedy}`;
}
