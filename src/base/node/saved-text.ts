/** Decodes a settings file as editors save it. */
import { isUtf8 } from 'node:buffer';

function decode(bytes: Buffer): string {
  const [first, second] = bytes;
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return new TextDecoder('utf-16le').decode(bytes);
  if ((first === 0xfe && second === 0xff) || first === 0) return new TextDecoder('utf-16be').decode(bytes);
  if (isUtf8(bytes)) return bytes.toString('utf8');
  // A pasted line may have another encoding than the rest.
  const windows = new TextDecoder('windows-1252');
  return bytes.toString('latin1').replace(/[^\r\n]+/g, (text) => {
    const line = Buffer.from(text, 'latin1');
    return isUtf8(line) ? line.toString('utf8') : windows.decode(line);
  });
}

/** Accepts UTF-8, UTF-16 and Windows-1252. The result has LF line ends, and no byte-order mark or DOS end-of-file mark. */
export function decodeSavedText(bytes: Buffer): string {
  const text = decode(bytes)
    .replace(/^\uFEFF+/gm, '')
    .replace(/\r\n?/g, '\n');
  return text.endsWith('\x1a') ? text.slice(0, -1) : text;
}
