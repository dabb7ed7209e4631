/** What real processes could not show: the reasons for which a search is no pass, and what it has not tested. */
import { basename } from 'node:path';
import { getOrCreate } from '../core/index.ts';
import type { Experiment, Outcome, Runner } from '../experiments/index.ts';
import { plural } from '../report/index.ts';
import { oneLine } from '../traffic/index.ts';
import { errorIn } from './run/output.ts';
import type { Session } from './run/session.ts';

const MOST_NAMED = 3;
const LONGEST_ERROR = 300;

const isSqliteFile = (path: string): boolean => /\.(sqlite3?|db)$/.test(path) && !path.startsWith('/usr/');

export function listed(items: Iterable<string>): string {
  const all = [...items];
  return [...all.slice(0, MOST_NAMED), ...(all.length > MOST_NAMED ? [`and ${all.length - MOST_NAMED} more`] : [])].join(', ');
}

export interface ObservedRunner extends Runner {
  readonly servesInTurn: boolean;
  readonly observations: { readonly hasGotPage: boolean };
}

export class Limits {
  readonly #session: Session;
  readonly #runner: ObservedRunner;
  readonly #refusedAtStart: number;
  /** For each operation that has got a server error, what the service printed. Null once the operation has succeeded. */
  readonly #errors = new Map<string, string | null>();
  #isRateLimited = false;
  /** For each pair whose calls were to overlap: whether one of them has ever been held. */
  readonly #holds = new Map<string, { wasHit: boolean }>();

  constructor(session: Session, runner: ObservedRunner) {
    this.#session = session;
    this.#runner = runner;
    this.#refusedAtStart = session.deployment.countOfTcp('AttemptFails');
  }

  /** Only the service's output says why it gives a server error, or no answer. */
  #observeErrors({ calls }: Experiment, { answers }: Outcome): void {
    const [call, answer] = [calls[0], answers[0]];
    if (calls.length !== 1 || call === undefined || answer === undefined) return;
    if (answer.ok) this.#errors.set(call.operation, null);
    if ((answer.status ?? 500) < 500 || this.#errors.has(call.operation)) return;
    const lines = this.#session.deployment.fronts.flatMap(({ output }) => output.take());
    const error = errorIn(lines) ?? lines.findLast((line) => /error|exception|fatal/i.test(line));
    if (error !== undefined) this.#errors.set(call.operation, oneLine(error, LONGEST_ERROR));
  }

  observe(experiment: Experiment, outcome: Outcome): void {
    const [{ calls, schedule }, { hit }] = [experiment, outcome];
    this.#observeErrors(experiment, outcome);
    this.#isRateLimited ||= outcome.answers.some(({ status }) => status === 429);
    if (schedule.kind !== 'overlap' || calls.length !== 2) return;
    const label = calls.map(({ operation }) => operation).sort();
    getOrCreate(this.#holds, label.join('+'), () => ({ wasHit: false })).wasHit ||= hit !== null;
  }

  get gaps(): readonly string[] {
    const { tap, instances } = this.#session.deployment;
    const files = instances.flatMap(({ machine }) => machine.view?.openFiles() ?? []);
    const sqlite = new Set(files.filter(isSqliteFile).map((path) => basename(path)));
    const neverHeld = [...this.#holds].flatMap(([label, { wasHit }]) => (wasHit ? [] : label));
    const isSerial = this.#runner.servesInTurn && this.#runner.frontCount === 1;
    return [
      ...(this.#session.deployment.isDiskFull ? ['the temporary folder is full: name a larger one in TMPDIR'] : []),
      ...(isSerial ? ['no requests overlapped, because the only instance serves one at a time: give it two `nodes`, or more workers'] : []),
      ...(neverHeld.length > 0
        ? [`the requests of ${listed(neverHeld)} never overlapped, because their statements differ from run to run`]
        : []),
      ...(sqlite.size > 0 ? [`the services keep data in SQLite (${listed(sqlite)}), which only \`simulate\` compares`] : []),
      ...[...tap.unreadable].map((peer) => `some traffic to ${peer} could not be read, and its connections were closed`),
    ];
  }

  get notTested(): readonly string[] {
    const { deployment, outside, program, waiting } = this.#session;
    const { lateSteps, routine } = deployment.tap;
    const unused = program.databases.filter(({ kind }) => !deployment.usedDatabases.has(kind));
    const refused = deployment.countOfTcp('AttemptFails') - this.#refusedAtStart;
    const lines = [
      ...[...this.#errors].map(
        ([operation, error]) => error !== null && `what follows the error that the service printed for ${operation}: ${error}`,
      ),
      refused > 0 &&
        `what follows ${plural(refused, 'connection')} that nothing in the fence took; add a server to \`hosts\` with its port, or the port of a database to the \`addresses\` of \`servers\``,
      this.#isRateLimited && 'what a rate limit has refused with status 429; a higher limit in `env` also makes the search faster',
      routine.doubtful.size > 0 && `holds at ${listed(routine.doubtful)}, which the service polls too often to tell a request from a poll`,
      lateSteps.size > 0 &&
        `work that came after the wait or from a timer (${listed(lateSteps.values())}); \`settleMs\` makes the wait longer`,
      outside.unknownOrigins.size > 0 && `what follows a call to ${listed(outside.unknownOrigins)}, which \`hosts\` lacks`,
      outside.distrusted.size > 0 &&
        `what follows a call to ${listed(outside.distrusted)}, whose client does not trust the certificate in SSL_CERT_FILE`,
      unused.length > 0 && `${listed(unused.map(({ kind }) => kind))}, to which no service has connected`,
      waiting.restlessCount > 0 && `the end of some work, because the services did not come to rest in ${waiting.restlessCount} waits`,
      this.#runner.servesInTurn && this.#runner.frontCount > 1 && 'overlaps within one instance, which serves one request at a time',
      this.#runner.observations.hasGotPage && 'the text of HTML pages; their statuses, redirects and effects were compared',
      'files that the services write, which are not compared',
    ];
    return lines.filter((line) => line !== false);
  }
}
