/** Asks the user on standard input. A line for each answer; where there are no more lines, the default counts. */
import { createInterface } from 'node:readline';
import { LightconeError } from '../../base/core/index.ts';
import type { Io } from '../shell/verb.ts';

const LOOK_MS = 50;

export interface Questions {
  /** Repeats the question until `parse` accepts the answer; it throws one sentence otherwise. */
  ask<T>(question: string, preset: string, parse: (answer: string) => T): Promise<T>;
  close(): void;
}

export function questions(io: Io, input: NodeJS.ReadableStream = process.stdin): Questions {
  const lines: string[] = [];
  let ended = false;
  const reader = createInterface({ input });
  reader.on('line', (line) => lines.push(line));
  reader.on('close', () => {
    ended = true;
  });
  const next = async (): Promise<string | null> => {
    while (lines.length === 0 && !ended) {
      io.breathe(() => 'nothing was written');
      await new Promise((resolve) => setTimeout(resolve, LOOK_MS));
    }
    return lines.shift() ?? null;
  };
  return {
    async ask(question, preset, parse) {
      for (;;) {
        io.out(`${question} [${preset}]`);
        const line = await next();
        try {
          return parse(line === null || line.trim() === '' ? preset : line.trim());
        } catch (error) {
          // Without anybody to ask again, a wrong answer is an error.
          if (line === null || ended || !(error instanceof LightconeError)) throw error;
          io.out(`  ${error.message}`);
        }
      }
    },
    close: () => reader.close(),
  };
}
