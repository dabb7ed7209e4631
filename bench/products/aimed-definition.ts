/** A definition that skips all operations but those of one pair. With `--only` alone, the search also surveys other operations. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CLICK_NAME } from './client.ts';

/** Returns its path from the project's folder. */
export function writeAimedDefinition(project: string, pair: string): string {
  const file = './program.recording.har';
  const lines = readFileSync(join(project, file), 'utf8').split('\n');
  const clicks = lines.flatMap((line) => CLICK_NAME.exec(line)?.[1] ?? []);
  const recording = JSON.stringify({ file, skip: ['setUp*', ...clicks.filter((name) => !pair.split('+').includes(name))] });
  const path = `./${pair}.mjs`;
  writeFileSync(join(project, path), `import program from './program.mjs';\n\nexport default { ...program, recording: ${recording} };\n`);
  return path;
}
