/**
 * Verifies a change of links by a probe over each. A cut link must be silent, any other must deliver, and a delayed one
 * not too early. If a link changes again during its probe, that probe is ignored.
 */
import type { Link } from '../../verdicts/scenario/index.ts';
import type { LinkCondition, Links } from './contract.ts';

/** The time that a cut link must stay silent. A byte over loopback needs less, even on a busy machine. */
const SILENT_MS = 50;
/** The time that a working link may take on a busy machine, in addition to its delay. */
const ALIVE_MS = 2000;
/** With a higher loss rate than this, a missing answer proves nothing. */
const JUDGED_LOSS = 0.5;

export interface Verification {
  /** null if no link could be judged. */
  readonly verified: boolean | null;
  readonly probed: number;
  /** The links that were not in the expected state. */
  readonly wrong: readonly string[];
}

export class LinkVerifier {
  readonly #links: Links;
  readonly #changes = new Map<string, number>();

  constructor(links: Links) {
    this.#links = links;
  }

  /** Call this when the condition of these links changes. */
  changed(links: readonly Link[]): void {
    for (const link of links) this.#changes.set(link.join('->'), (this.#changes.get(link.join('->')) ?? 0) + 1);
  }

  /** Ensures that there are connections before a change, so that the probe shows its effect on them. */
  async prepare(links: readonly Link[]): Promise<void> {
    await Promise.all(links.map(([from, to]) => this.#links.probe(from, to, SILENT_MS)));
  }

  async verify(links: readonly Link[], condition: (link: Link) => LinkCondition): Promise<Verification> {
    const judged = await Promise.all(links.map((link) => this.#judge(link, condition(link))));
    const wrong = links.filter((_, i) => judged[i] === false).map((link) => link.join('->'));
    const probed = judged.filter((right) => right !== null).length;
    return { verified: probed === 0 ? null : wrong.length === 0, probed, wrong };
  }

  async #judge(link: Link, condition: LinkCondition): Promise<boolean | null> {
    const [from, to] = link;
    const { cut = false, lossRate = 0, delayMs, halfOpen = false } = condition;
    // The probe's own connection was there before the link forgot its connections.
    const silent = cut || lossRate >= 1 || halfOpen;
    if (!silent && lossRate > JUDGED_LOSS) return null;
    const before = this.#changes.get(link.join('->'));
    const start = performance.now();
    let heard = await this.#links.probe(from, to, silent ? SILENT_MS : ALIVE_MS + (delayMs?.max ?? 0));
    const tookMs = performance.now() - start;
    // Lost, or written to a connection that is being reset: once more.
    if (!heard && !silent) heard = await this.#links.probe(from, to, 2 * ALIVE_MS);
    if (this.#changes.get(link.join('->')) !== before) return null;
    // Timers of the two threads are whole milliseconds.
    if (silent) return !heard;
    if (!heard || tookMs < (delayMs?.min ?? 0) - 2) return false;
    // That a byte arrives says nothing about losses, bandwidth and ends: what they met is counted.
    return lossRate > 0 || condition.bytesPerSecond !== undefined || condition.closeDelayMs !== undefined ? null : true;
  }
}
