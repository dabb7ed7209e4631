/** Runs the first code of a thread: its preloads, and then a file, a `data:` URL or source text. */
import { pathToFileURL } from 'node:url';
import { namesFile, parseNodeOptions } from '../../../definition/index.ts';
import { hideRealChannel } from '../children/parent-channel.ts';
import type { Life } from '../process/life.ts';
import { setArguments } from '../process/process.ts';
import { evaluate, findEntry } from '../start/entry.ts';
import { launch } from '../start/launch.ts';
import type { ThreadOptions } from './worker-options.ts';

const EVAL_NAME = '[worker eval]';

/** Within the new thread. Resolves when its entry has run to the end. */
export async function runEntry(life: Life, options: ThreadOptions, parentExecArgv: readonly string[]): Promise<unknown> {
  hideRealChannel();
  const { entry, argv } = options;
  const execArgv = options.execArgv ?? parentExecArgv;
  const parsed = parseNodeOptions(execArgv).options;
  // The parent's other options have been checked, and may name its own entry.
  const effective = options.execArgv ?? parsed.filter(namesFile).map(({ name, value }) => `${name}=${value}`);
  if (entry.kind === 'file') life.main = findEntry(entry.text);
  setArguments(life, { execArgv, args: [] });
  process.argv = [process.execPath, ...{ file: [entry.text], code: [EVAL_NAME], 'data-url': [] }[entry.kind], ...argv];
  if (entry.kind !== 'code') return launch(life, effective, life.main === null ? entry.text : pathToFileURL(life.main).href);
  return launch(life, effective, () => evaluate(entry.text, EVAL_NAME, parsed));
}
