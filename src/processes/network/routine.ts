/** What the services do while no client asks them anything: polls and heartbeats. The polls also show when the workers have no job left. */
import type { ServiceStep } from '../../experiments/index.ts';

export class Routine {
  /** While it is true, all steps are taken for routine. */
  isLearning = false;
  /** Counts the steps that are not routine. */
  activity = 0;
  readonly #signatures = new Set<string>();
  readonly #statements = new Set<string>();
  /** The polls that have ever found a job, by the signature that they have when they find none, each with its service. */
  readonly #jobPolls = new Map<string, string>();
  /** Those that have found nothing since the latest activity. */
  readonly #emptyPolls = new Set<string>();

  get isEmpty(): boolean {
    return this.#statements.size === 0;
  }

  hasStep({ signature }: ServiceStep): boolean {
    return this.#signatures.has(signature);
  }

  hasStatement(service: string, statement: string): boolean {
    return this.#statements.has(`${service} ${statement}`);
  }

  /** `opensWork` is false for a statement within a transaction, which requests may send as well. */
  note(service: string, statement: string, step: ServiceStep, opensWork: boolean): void {
    const { signature, idleSignature = signature } = step;
    if (this.isLearning) this.#signatures.add(signature);
    if (this.isLearning && opensWork) this.#statements.add(`${service} ${statement}`);
    if (this.hasStep(step)) return void this.#emptyPolls.add(signature);
    if (opensWork && this.#signatures.has(idleSignature)) this.#jobPolls.set(idleSignature, service);
    this.activity++;
    this.#emptyPolls.clear();
  }

  /** Whether each poll for jobs has found nothing since the latest activity. A service in `blocked` waits at its server for a job. */
  isDrained(blocked: readonly string[]): boolean {
    return (
      this.#jobPolls.size > 0 && [...this.#jobPolls].every(([poll, service]) => this.#emptyPolls.has(poll) || blocked.includes(service))
    );
  }
}
