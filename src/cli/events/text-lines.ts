/** The lines of a text file in UTF-8, or in UTF-16 with a byte order mark, as PowerShell writes it. Other bytes are refused. */
import { LightconeError } from '../../base/core/index.ts';

const NEWLINE = 0x0a;

function encodingOf(start: Buffer): string {
  if (start[0] === 0xff && start[1] === 0xfe) return 'utf-16le';
  return start[0] === 0xfe && start[1] === 0xff ? 'utf-16be' : 'utf-8';
}

/** Cuts after each newline byte, so that a decoding error belongs to one line. */
function* segmentsOf(piece: Buffer): Generator<Buffer, void, undefined> {
  for (let start = 0; start < piece.length; ) {
    const end = piece.indexOf(NEWLINE, start) + 1 || piece.length;
    yield piece.subarray(start, end);
    start = end;
  }
}

export async function* textLines(input: AsyncIterable<Buffer>): AsyncGenerator<string, void, undefined> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let number = 1;
  let line = '';
  const decode = (bytes?: Buffer): string => {
    try {
      return decoder?.decode(bytes, { stream: bytes !== undefined }) ?? '';
    } catch {
      const encoding = decoder?.encoding.toUpperCase();
      throw new LightconeError('LC_FILE', `line ${number} is not valid ${encoding}: save the file as UTF-8`, { line: number });
    }
  };
  for await (const piece of input) {
    decoder ??= new TextDecoder(encodingOf(piece), { fatal: true });
    for (const segment of segmentsOf(piece)) {
      const [rest, ...following] = decode(segment).split('\n');
      line += rest;
      for (const next of following) {
        yield line;
        number++;
        line = next;
      }
    }
  }
  yield line + decode();
}
