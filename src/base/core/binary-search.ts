/** Binary search, with the names of Rust's `partition_point` and C++'s `lower_bound`. */

/** The first index below `count` for which `isBefore` is false, or else `count`. All indices for which it is true must come first. */
export function partitionPoint(count: number, isBefore: (index: number) => boolean): number {
  let low = 0;
  let high = count;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The number of elements in `sorted` that are less than `bound`. */
export const lowerBound = (sorted: ArrayLike<number>, bound: number): number =>
  partitionPoint(sorted.length, (index) => (sorted[index] as number) < bound);
