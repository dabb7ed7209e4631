/** Choices that follow from a seed. */
import { createHash } from 'node:crypto';

export function prng(seed: number) {
  let count = 0;
  const next = () => createHash('md5').update(`${seed} ${count++}`).digest().readUInt32LE() / 2 ** 32;
  return {
    below: (limit: number) => Math.floor(next() * limit),
    chance: (share: number) => next() < share,
    pick: <T>(choices: readonly T[]) => choices[Math.floor(next() * choices.length)] as T,
  };
}
