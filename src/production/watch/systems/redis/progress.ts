/** Whether a Redis primary holds back the commands of its clients. In older releases, `INFO` does not show a pause. */
import { type Stall, StallDetector } from '../stall.ts';
import type { Fields } from './commit.ts';

/** `CLIENT LIST` is long, and the consumers of an idle queue are blocked all the time. */
const LIST_INTERVAL_MS = 4000;
/** Each refusal adds to the server's ACL log. */
const REFUSED_INTERVAL_MS = 60_000;
/** Commands that block by design, and those of modules. */
const BLOCKING_COMMAND = / cmd=(b[lrz]|xread|wait|\S+\.)/i;

const isHeld = (client: string): boolean => / flags=\w*b/.test(client) && !BLOCKING_COMMAND.test(client);

export class ClientProgress {
  readonly #detector = new StallDetector();
  #progress: string | null = null;
  #nextListMs = 0;

  /** `listClients` returns null if the server refuses `CLIENT LIST`. */
  async observe(info: Fields, listClients: () => Promise<string | null>, nowMs: number): Promise<Stall> {
    const progress = `${info.run_id} ${info.rdb_changes_since_last_save}`;
    const mayHoldClients = info.paused_actions === undefined && Number(info.blocked_clients) > 0;
    const shouldList = mayHoldClients && progress === (this.#progress ?? progress) && nowMs >= this.#nextListMs;
    this.#progress = progress;
    const list = shouldList ? await listClients() : '';
    const isHolding = (list ?? '').split('\n').some(isHeld);
    if (shouldList && !isHolding) this.#nextListMs = nowMs + (list === null ? REFUSED_INTERVAL_MS : LIST_INTERVAL_MS);
    // Clients that give up and reconnect continue the same stall.
    return this.#detector.observe(isHolding ? ['clients'] : [], progress, nowMs);
  }
}
