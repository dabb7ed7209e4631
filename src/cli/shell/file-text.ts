/** Reads text files, with errors that name the file. */
import { readFileSync } from 'node:fs';
import { fileError } from './output-file.ts';

/** Reads a file that the user named. Throws LC_FILE. */
export function fileText(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    throw fileError(error, path);
  }
}
