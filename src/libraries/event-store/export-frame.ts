/**
 * What shows that an export is complete and unaltered. Its first line has the field `export`. Its last line has the field
 * `end`, with the number of lines and their checksum. They are fields, not lines, so each line stays an event or a note, and
 * earlier versions can import it. Lines without either field are imported unchecked: format 1 had none.
 */
import { crc32 } from 'node:zlib';
import { LightconeError } from '../../base/core/index.ts';

const FORMAT = 2;

export type Fields = { readonly [field: string]: unknown };

const withField = (line: string, name: string, value: unknown): string =>
  `${line.slice(0, -1)}${line === '{}' ? '' : ','}"${name}":${JSON.stringify(value)}}`;

/** Adds the two fields to lines of JSON objects. */
export async function* framed(lines: AsyncIterable<string>): AsyncGenerator<string, void, undefined> {
  const end = { lines: 0, checksum: 0 };
  let held: string | undefined;
  for await (const line of lines) {
    if (held !== undefined) yield held;
    held = end.lines === 0 ? withField(line, 'export', FORMAT) : line;
    end.lines++;
    end.checksum = crc32(line, end.checksum);
  }
  yield withField(held ?? withField('{}', 'export', FORMAT), 'end', end);
}

const ON_PURPOSE = 'export again, or remove the fields `export` and `end` if it was edited on purpose';

export class FrameChecker {
  #isOpen = false;
  #hasLines = false;
  #seen = { lines: 0, checksum: 0 };

  /**
   * Returns false for the one line of an empty export.
   * @param canonical the line as `JSON.stringify` writes it
   */
  add(fields: Fields, canonical: string, number: number): boolean {
    this.#hasLines = true;
    const { export: format, end, ...content } = fields;
    const hasStart = typeof format === 'number';
    const hasEnd = typeof (end as Fields | undefined)?.checksum === 'number';
    if (hasStart) this.#start(format, number);
    const line = hasStart || hasEnd ? JSON.stringify(content) : canonical;
    const isEmpty = hasStart && hasEnd && line === '{}';
    if (!isEmpty) this.#seen = { lines: this.#seen.lines + 1, checksum: crc32(line, this.#seen.checksum) };
    if (hasEnd) this.#end(end as Fields, number);
    return !isEmpty;
  }

  /** After the last line. */
  finish(): void {
    if (!this.#hasLines) throw new LightconeError('LC_EVENT', 'the export is empty, not even its end is there: export again');
    if (this.#isOpen) throw new LightconeError('LC_EVENT', `the export is cut off after ${this.#seen.lines} lines: ${ON_PURPOSE}`);
  }

  #start(format: number, number: number): void {
    if (this.#isOpen) this.finish();
    if (format > FORMAT)
      throw new LightconeError(
        'LC_EVENT',
        `line ${number} begins an export of format ${format}, and this version reads up to ${FORMAT}: update lightcone`,
      );
    this.#isOpen = true;
    this.#seen = { lines: 0, checksum: 0 };
  }

  #end({ lines, checksum }: Fields, number: number): void {
    this.#isOpen = false;
    if (lines === this.#seen.lines && checksum === this.#seen.checksum) return;
    const problem = lines === this.#seen.lines ? 'was altered' : `has ${this.#seen.lines} of its ${lines} lines`;
    throw new LightconeError('LC_EVENT', `the export that ends in line ${number} ${problem}: ${ON_PURPOSE}`, { line: number });
  }
}
