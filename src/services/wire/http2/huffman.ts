/** The Huffman code of HPACK (RFC 7541, appendix B). It is canonical, so the length of each symbol's code determines it. */

const END_OF_STRING = 256;
const LONGEST_CODE = 30;
const bytesOf = (text: string): number[] => [...Buffer.from(text, 'latin1')];

/** By the length of their codes in bits, the symbols in ascending order. */
const SYMBOLS: { readonly [bits: number]: readonly number[] } = {
  5: bytesOf('012aceiost'),
  6: bytesOf(' %-./3456789=A_bdfghlmnpru'),
  7: bytesOf(':BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz'),
  8: bytesOf('&*,;XZ'),
  10: bytesOf('!"()?'),
  11: bytesOf("'+|"),
  12: bytesOf('#>'),
  13: bytesOf('\0$@[]~'),
  14: bytesOf('^}'),
  15: bytesOf('<`{'),
  19: [92, 195, 208],
  20: [128, 130, 131, 162, 184, 194, 224, 226],
  21: [153, 161, 167, 172, 176, 177, 179, 209, 216, 217, 227, 229, 230],
  22: [129, 132, 133, 134, 136, 146, 154, 156, 160, 163, 164, 169, 170, 173, 178, 181, 185, 186, 187, 189, 190, 196, 198, 228, 232, 233],
  23: [
    1, 135, 137, 138, 139, 140, 141, 143, 147, 149, 150, 151, 152, 155, 157, 158, 165, 166, 168, 174, 175, 180, 182, 183, 188, 191, 197,
    231, 239,
  ],
  24: [9, 142, 144, 145, 148, 159, 171, 206, 215, 225, 236, 237],
  25: [199, 207, 234, 235],
  26: [192, 193, 200, 201, 202, 205, 210, 213, 218, 219, 238, 240, 242, 243, 255],
  27: [203, 204, 211, 212, 214, 221, 222, 223, 241, 244, 245, 246, 247, 248, 250, 251, 252, 253, 254],
  28: [2, 3, 4, 5, 6, 7, 8, 11, 12, 14, 15, 16, 17, 18, 19, 20, 21, 23, 24, 25, 26, 27, 28, 29, 30, 31, 127, 220, 249],
  30: [10, 13, 22, END_OF_STRING],
};

/** Returns the text in Latin-1, or null if the bytes are not a valid code. */
export function decodeHuffman(bytes: Uint8Array): string | null {
  const decoded: number[] = [];
  // `first` is the lowest code of the current length.
  let [code, first, length] = [0, 0, 0];
  for (const byte of bytes)
    for (let bit = 7; bit >= 0; bit--) {
      first = (first + (SYMBOLS[length]?.length ?? 0)) << 1;
      code = (code << 1) | ((byte >> bit) & 1);
      length++;
      const symbol = SYMBOLS[length]?.[code - first];
      if (symbol === END_OF_STRING || length > LONGEST_CODE) return null;
      if (symbol === undefined) continue;
      decoded.push(symbol);
      code = first = length = 0;
    }
  const isPadding = length < 8 && code === (1 << length) - 1;
  return isPadding ? Buffer.from(decoded).toString('latin1') : null;
}
