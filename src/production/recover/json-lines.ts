/** Reads a saved file that has a JSON value on each line. */
import { createReadStream } from 'node:fs';
import { diskError } from './saved-files.ts';

/** `readline` would also end a line at separators that JSON leaves as they are. Throws LC_FILE. */
export async function* linesIn<T>(path: string): AsyncGenerator<T, undefined> {
  let rest: string[] = [];
  try {
    for await (const chunk of createReadStream(path, { encoding: 'utf8', highWaterMark: 1 << 16 })) {
      rest.push(chunk as string);
      if (!(chunk as string).includes('\n')) continue;
      const lines = rest.join('').split('\n');
      rest = [lines.pop() as string];
      for (const line of lines) yield JSON.parse(line) as T;
    }
  } catch (error) {
    throw diskError(error, path);
  }
}
