/** The data of libuv's `writev`. `chunks` has buffers, or else pairs of a text (or buffer) and its encoding. */
export function joinChunks(chunks: readonly (Uint8Array | string)[], allBuffers: boolean): Buffer {
  const pieces = allBuffers
    ? (chunks as readonly Uint8Array[])
    : chunks.flatMap((chunk, i) => {
        if (i % 2 === 1) return [];
        return typeof chunk === 'string' ? [Buffer.from(chunk, chunks[i + 1] as BufferEncoding)] : [chunk];
      });
  return Buffer.concat(pieces);
}
