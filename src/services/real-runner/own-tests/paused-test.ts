/** Carries out experiments on the data of a paused test: on the started service, or in the test's process if that is the front. */
import { isObject } from '../../../base/core/index.ts';
import { type Experiment, type ExperimentReply, type ExperimentRequest, LostStart, type Outcome } from '../../experiments/index.ts';
import { RealRunner } from '../run/runner.ts';
import type { TestOperation } from './selection.ts';
import type { TestSession } from './test-session.ts';
import { statementOf, writesOf } from './writes.ts';

export class PausedTest {
  readonly operation: TestOperation;
  readonly isInProcess: boolean;
  readonly runner: RealRunner;
  /** Whether the request has changed a row or called a host in its latest trial. */
  hasEffect = false;
  /** In the test's process, a request has waited for the only connection, which another request's transaction had. */
  lacksConnections = false;
  readonly #session: TestSession;

  /** The contents have to be open, and as the test has left them. */
  constructor(session: TestSession, operation: TestOperation) {
    this.#session = session;
    this.operation = operation;
    this.isInProcess = session.deployment.isClientFront;
    this.runner = new RealRunner(session, Date.now());
  }

  /** The test's process cannot be restarted, so it stands in for a fresh one. */
  async #replyInProcess({ experiment, processes }: ExperimentRequest): Promise<ExperimentReply> {
    const session = this.#session;
    if (processes === 'own') {
      session.client.sources.startTracing();
      await session.waiting.rest();
    }
    const reply = await this.runner.reply({ experiment, processes: 'any' }).finally(() => session.client.sources.stopTracing());
    const { answers = [], prefixAnswers = [], wasBlocked = false, hit } = reply.outcome ?? {};
    const links = [...session.deployment.tap.links].filter(
      ({ instance, peer, isForRequest }) => instance === session.client && peer === hit?.step.peer && isForRequest,
    );
    this.lacksConnections ||= wasBlocked && hit?.step.isInTransaction === true && links.length === 1;
    if ([...answers, ...prefixAnswers].some(({ error }) => error === 'LC_TIMEOUT'))
      throw new LostStart("a request got no answer in the test's process, which cannot be restarted");
    return { ...reply, isFresh: processes !== 'any' };
  }

  #carryOut(request: ExperimentRequest): Promise<ExperimentReply> {
    return this.isInProcess ? this.#replyInProcess(request) : this.runner.reply(request);
  }

  /** Sends the request alone. Resolves with null if it works as in the test, or else with a clause that begins with "it". */
  async tryAlone(processes: ExperimentRequest['processes'] = 'any'): Promise<string | null> {
    const { name, entry, rowWrites } = this.operation;
    const { quietMs: settleMs } = this.runner.timing;
    const calls = [{ operation: name, id: 1, variant: 0, instance: 0, settleMs }];
    const experiment: Experiment = {
      prefix: [],
      calls,
      schedule: { kind: 'serial', turns: [{ id: 1 }] },
      settleMs,
      probes: [],
      hasShortIds: true,
    };
    const reply = await this.#carryOut({ experiment, processes });
    if (reply.outcome === null) return `it got no answer (${reply.breakdown.summary})`;
    const { outcome } = reply;
    const { ok = false, status, body, error } = outcome.answers[0] ?? {};
    if (!ok) return `it got ${isObject(body) && typeof body.refusal === 'string' ? body.refusal : `no answer (${error})`}`;
    if (status !== entry.response.status) return `it got status ${status} in the place of ${entry.response.status}`;
    this.hasEffect = outcome.changes.length + outcome.outsideCalls.length > 0;
    const places = writesOf(outcome.steps).effects.map(({ place }) => place);
    const isWritten = ({ place }: { readonly place: string }): boolean => places.includes(place);
    const tables = entry.effects.filter(({ kind }) => kind !== 'cache');
    // Without the test's mocks, the service may take another branch.
    const hasSameBranch = rowWrites.every((statement) => outcome.steps.some((step) => statementOf(step) === statement));
    // The first pass may have taken a write of background work for one of the request.
    const writesAlike = this.isInProcess ? places.length > 0 : this.hasEffect && tables.every(isWritten) && hasSameBranch;
    return writesAlike ? null : 'it did not write what it wrote in the test';
  }

  #hasOnlyFailed({ prefix, calls }: Experiment, outcome: Outcome | null): boolean {
    const ids = [...prefix, ...calls].flatMap(({ operation, id }) => (operation === this.operation.name ? id : []));
    const own = [...(outcome?.prefixAnswers ?? []), ...(outcome?.answers ?? [])].filter(({ id }) => ids.includes(id));
    return own.length > 0 && own.every(({ ok }) => !ok);
  }

  /** Throws a LostStart if the request has stopped working, since experiments in which it only fails would pass. */
  async reply(request: ExperimentRequest): Promise<ExperimentReply> {
    const reply = await this.#carryOut(request);
    const onUsedProcesses = this.#hasOnlyFailed(request.experiment, reply.outcome) ? await this.tryAlone() : null;
    if (onUsedProcesses === null) return reply;
    const problem = this.isInProcess ? onUsedProcesses : await this.tryAlone('fresh');
    if (problem === null) return reply.isFresh ? reply : this.#carryOut({ ...request, processes: 'fresh' });
    throw new LostStart(
      `it worked at first, but later ${problem}, as with a rate limit or a mock that answers once (\`recording.skip\` leaves it out)`,
    );
  }
}
