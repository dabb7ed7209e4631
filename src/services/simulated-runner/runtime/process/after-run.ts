/** Releases what simulated processes have registered with Node.js itself, and what would keep them in memory after their run. */
let releases: (() => void)[] = [];

export const afterRun = (release: () => void): void => void releases.push(release);

/** After a run, or before one. */
export function releaseRun(): void {
  const due = releases;
  releases = [];
  for (const release of due) release();
}
