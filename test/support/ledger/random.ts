/** Choices that follow from a seed. */
import { createHash } from 'node:crypto';

/** A name without digits, which `reapply` would take for a reference to a row with that number. */
export const inLetters = (number: number) => String(number).replace(/\d/g, (digit) => 'ghijklmnop'.charAt(Number(digit)));

export function prng(seed: number) {
  let count = 0;
  const next = () => createHash('md5').update(`${seed} ${count++}`).digest().readUInt32LE() / 2 ** 32;
  return {
    below: (limit: number) => Math.floor(next() * limit),
    chance: (share: number) => next() < share,
    pick: <T>(choices: readonly T[]) => choices[Math.floor(next() * choices.length)] as T,
  };
}
