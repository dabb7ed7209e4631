/** Adds to a result which tests its requests come from, and which were raced in a test's own process. */
import { relative } from 'node:path';
import { listed } from '../limits.ts';
import type { RealFinding, RealResult } from '../results.ts';
import type { TestName } from './messages.ts';
import type { Placement } from './test-states.ts';

const IN_PROCESS = " (in the test's own process, with its mocks)";

export const describeTest = ({ file, title }: TestName): string =>
  [file && relative('.', file), title].filter((part) => part !== '').join(' > ') || 'the tests';

export class Placements {
  /** In the order of the tests. */
  readonly #placements: ReadonlyMap<string, Placement>;

  constructor(placements: ReadonlyMap<string, Placement>) {
    this.#placements = placements;
  }

  /** A pair is raced where its later operation is. */
  #placementOf(findingName: string): Placement | undefined {
    const names = findingName.split(':')[1]?.split('+') ?? [];
    return [...this.#placements.values()].findLast(({ operation }) => names.includes(operation.name));
  }

  #marked<Item extends Pick<RealFinding, 'name' | 'summary' | 'harm'>>(item: Item): Item {
    if (!this.#placementOf(item.name)?.whyInProcess) return item;
    return { ...item, summary: item.summary + IN_PROCESS, ...(item.harm !== undefined && { harm: item.harm + IN_PROCESS }) };
  }

  addToFinding(finding: RealFinding): RealFinding {
    const { operation, whyInProcess = null } = this.#placementOf(finding.name) ?? {};
    if (operation === undefined) return finding;
    const details = [
      ...finding.details,
      `${operation.name} is ${operation.entry.request.method} ${operation.pattern}, from ${describeTest(operation.test)}.`,
      ...(whyInProcess === null ? [] : [`It was raced in the test's own process, because ${whyInProcess}.`]),
    ];
    return { ...this.#marked(finding), details, isInTestProcess: whyInProcess !== null };
  }

  addToResult(result: RealResult): RealResult {
    const all = [...this.#placements.values()].filter(({ isLost }) => isLost !== true);
    const inProcess = all.filter(({ whyInProcess }) => whyInProcess !== null);
    const withoutEffect = all.filter(({ hasEffect }) => !hasEffect);
    const namesOf = (some: readonly Placement[]): string => listed(some.map(({ operation }) => operation.name));
    const [first] = inProcess;
    const confined = all.filter(({ lacksConnections }) => lacksConnections);
    const gap = `the transactions of ${namesOf(confined)} never overlapped, because the test's process used a single connection: give the tests a larger pool`;
    const lines = [
      first !== undefined &&
        `several instances, workers, kills, lost answers and fresh processes for ${namesOf(inProcess)}, which ran in the test's own process (${first.operation.name}: ${first.whyInProcess})`,
      withoutEffect.length > 0 && `the writes of ${namesOf(withoutEffect)}, which left the rows as the test had prepared them`,
    ];
    return {
      ...result,
      // The report calls skipped pairs those without shared data. Most of these only come from different tests, which is listed.
      coverage: { ...result.coverage, skippedPairs: 0 },
      gaps: [...result.gaps, ...(confined.length === 0 ? [] : [gap])],
      findings: result.findings.map((finding) => this.addToFinding(finding)),
      review: (result.review ?? []).map((item) => this.#marked(item)),
      notTested: [...lines.filter((line) => line !== false), ...result.notTested],
      notes: [
        ...result.notes,
        `requests of the tests: ${all.length - inProcess.length} raced on the started service, ${inProcess.length} in the test's own process`,
      ],
    };
  }
}
