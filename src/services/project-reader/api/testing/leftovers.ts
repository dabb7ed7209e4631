/** The servers and folders of the running test. A test file removes them with `afterEach(removeLeftovers)`. */

const removals: (() => void)[] = [];

export function removeLater(remove: () => void): void {
  removals.push(remove);
}

export function removeLeftovers(): void {
  for (const remove of removals.splice(0)) remove();
}
