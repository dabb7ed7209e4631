/** The findings that a command has announced during its search, with one line each. The report follows at the end. */
import type { SearchOutcome } from '../../services/findings/index.ts';
import { type DescribedFinding, headlineOf } from '../../services/race-search/index.ts';
import { cutTo, oneLine } from '../../verdicts/report/index.ts';

const SHORTEST_HARM = 40;

export class AnnouncedFindings {
  readonly #byName = new Map<string, DescribedFinding>();

  /**
   * Returns the line for a finding that is new, such as `found race:pay+pay:orders (…)`. `prefix` comes before the harm.
   * With `tellsConfirmation`, a finding that was announced before its confirmation gets a second line.
   */
  announce(finding: DescribedFinding, width: number, { prefix = '', tellsConfirmation = false } = {}): readonly string[] {
    const known = this.#byName.get(finding.name);
    this.#byName.set(finding.name, finding);
    if (known !== undefined && !(tellsConfirmation && known.isUnconfirmed && !finding.isUnconfirmed)) return [];
    const start = `found ${finding.name} (${finding.isUnconfirmed ? 'not confirmed yet: ' : prefix}`;
    return [`${start}${cutTo(oneLine(headlineOf(finding)), Math.max(SHORTEST_HARM, width - start.length - 1))})`];
  }

  /** Returns one line for each announced finding that is missing from the final outcome, with the reason. */
  withdrawnFrom({ findings, accepted, unconfirmed }: SearchOutcome<DescribedFinding>): readonly string[] {
    const remaining = new Set([...findings, ...unconfirmed.map(({ finding }) => finding)].map(({ name }) => name));
    const fateOf = ({ name, aliases = [], isUnconfirmed }: DescribedFinding): string => {
      if (accepted.some((each) => [name, ...aliases].includes(each.name)))
        return 'is accepted after all: `accept` lists another name for the same cause';
      return isUnconfirmed ? 'was not confirmed, so it is not reported' : 'has the same cause as another finding';
    };
    return [...this.#byName].flatMap(([key, finding]) => (remaining.has(key) ? [] : `${finding.name} ${fateOf(finding)}`));
  }
}
