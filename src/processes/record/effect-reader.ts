/** Reads what the services have changed and sent since it was last asked. */
import type { Change, Contents } from '../../contents/index.ts';
import { LightconeError } from '../../core/index.ts';
import type { ServiceStep } from '../../experiments/index.ts';
import type { Effect, RecordedMail } from '../../recording/index.ts';
import { isSafeMethod, withoutValues } from '../../traffic/index.ts';
import type { Session } from '../run/session.ts';

export interface Observed {
  readonly effects: readonly Effect[];
  readonly mail: readonly RecordedMail[];
}

function effectOf({ store, table, before, after }: Change): Effect {
  const kind = after === null ? 'delete' : before === null ? 'insert' : 'update';
  if (store !== 'redis') return { kind, place: table };
  return { kind: after !== null && after.ttlMs !== null ? 'cache' : kind, place: withoutValues(table) };
}

export class EffectReader {
  /** The command of `--run` has written to a database by itself. */
  hasClientWritten = false;
  readonly #session: Session;
  #mailCount = 0;

  constructor(session: Session) {
    this.#session = session;
  }

  /** The browser of a client calls hosts too. */
  isCalledByServices(origin: string): boolean {
    const { outside, deployment } = this.#session;
    return deployment.instances.some(({ id }) => outside.callers.get(origin)?.has(id));
  }

  /** An import may change more rows than can be read. Its statements still name the tables. */
  async #readChanges(steps: readonly ServiceStep[]): Promise<readonly Effect[]> {
    try {
      return (await (this.#session.contents as Contents).takeChanges()).map(effectOf);
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      return steps.flatMap(({ writes }) => writes.map((name): Effect => ({ kind: 'update', place: name.replace(/^\S+ /, '') })));
    }
  }

  /** Adds to `earlier`. */
  async take(earlier: Observed = { effects: [], mail: [] }): Promise<Observed> {
    const { deployment, outside, test } = this.#session;
    const [{ steps }, { calls }] = [deployment.tap, outside];
    deployment.tap.beginPhase();
    outside.beginPhase();
    this.hasClientWritten ||= steps.some(
      ({ node, kind, writes }) => node === deployment.client?.id && kind !== 'call' && writes.length > 0,
    );
    const hosts = calls.flatMap(({ origin, method }) =>
      this.isCalledByServices(origin) && !isSafeMethod(method) ? new URL(origin).hostname : [],
    );
    const mail = test.mail.mailbox.slice(this.#mailCount).map(({ to, subject, text, links }) => ({ to, subject, text, links }));
    this.#mailCount += mail.length;
    const all = [
      ...earlier.effects,
      ...(steps.length === 0 ? [] : await this.#readChanges(steps)),
      ...hosts.map((place): Effect => ({ kind: 'call', place })),
      ...mail.map((): Effect => ({ kind: 'mail', place: 'mail' })),
    ];
    return { effects: [...new Map(all.map((effect) => [JSON.stringify(effect), effect])).values()], mail: [...earlier.mail, ...mail] };
  }
}
