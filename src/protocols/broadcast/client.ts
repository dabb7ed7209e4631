/**
 * A client that starts games. It tells each player its part, and waits until enough players give the same answer. It
 * starts each game only once, because a second request would start a second game. It is therefore no `RetryingClient`.
 * `info`: too few players gave the same answer.
 */
import {
  type Effects,
  equalValues,
  type Input,
  type NodeId,
  type ReplyInput,
  type Request,
  StateNode,
  type Value,
} from '../../base/core/index.ts';

/**
 * Returns what each player of a game is told. A player that is missing from the result is told nothing. `silent` holds
 * the players of the last game that were told something and had not answered when the client gave up.
 */
export type Deal = (
  op: Value,
  players: readonly NodeId[],
  choose: (n: number) => number,
  silent: ReadonlySet<NodeId>,
) => ReadonlyMap<NodeId, Value>;

export interface GameClientConfig {
  readonly players: readonly NodeId[];
  readonly deal: Deal;
  /** The number of equal answers that is enough. It is lower if fewer players were told something. */
  readonly enough: number;
  readonly giveUpUs: number;
  /** The minimum time between the starts of two games. The default is 0. */
  readonly leastUs?: number;
  /** The number of this client's start. Each start has a different one. */
  readonly incarnation: number;
}

const GIVE_UP = 0;
const REST = 1;
export const gameClientTimers: readonly string[] = ['give-up', 'rest'];

type Out = Effects<never, never, never>;

interface Answer {
  readonly outcome: 'ok' | 'info';
  readonly value?: Value;
  readonly code?: string;
}

interface GameState {
  asked: Request | null;
  sent: number;
  told: readonly NodeId[];
  silent: readonly NodeId[];
  answers: { [player: NodeId]: Value };
  /** What is to be answered once the rest is over. */
  answer: Answer | null;
  restUntilUs: number;
}

export class GameClient extends StateNode<GameState, never> {
  readonly id: NodeId;
  readonly config: GameClientConfig;

  constructor(id: NodeId, config: GameClientConfig) {
    super({ asked: null, sent: 0, told: [], silent: [], answers: {}, answer: null, restUntilUs: 0 });
    this.id = id;
    this.config = config;
  }

  step(input: Input<never, never>, out: Out): void {
    const { asked, answer } = this.state;
    if (input.kind === 'request') this.begin(input.request, input.now, out);
    else if (input.kind === 'reply' && asked !== null && answer === null) this.answered(input, out);
    else if (input.kind === 'timer' && asked !== null) this.finish(answer ?? { outcome: 'info', code: 'LC_TIMEOUT' }, out);
  }

  private begin(request: Request, now: number, out: Out): void {
    const { incarnation, players, giveUpUs, deal, leastUs = 0 } = this.config;
    const { id, session } = request;
    const { state } = this;
    if (state.asked !== null) return out.reply(0, { id, session, outcome: 'fail', code: 'LC_OVERLOADED' });
    state.asked = request;
    state.sent += 1;
    state.answers = {};
    state.restUntilUs = now + leastUs;
    out.timer(GIVE_UP, now + giveUpUs);
    const parts = deal(request.op, players, (n) => out.choose(n), new Set(state.silent));
    state.told = [...parts.keys()];
    const game = `${this.id}.${incarnation}.${state.sent}`;
    for (const [player, part] of parts) {
      const op = { ...(part as { readonly [name: string]: Value }), game, players: players.length };
      out.request(player, { id: state.sent, session: incarnation, op, mode: 'write' });
    }
  }

  private answered({ reply: { id, session, outcome, value = null }, from, now }: ReplyInput, out: Out): void {
    const { sent, answers, told, restUntilUs } = this.state;
    if (id !== sent || session !== this.config.incarnation || outcome !== 'ok') return;
    answers[from] = value;
    const alike = Object.values(answers).filter((other) => equalValues(other, value)).length;
    if (alike < Math.min(this.config.enough, told.length)) return;
    if (now >= restUntilUs) return this.finish({ outcome: 'ok', value }, out);
    this.state.answer = { outcome: 'ok', value };
    out.timer(GIVE_UP, Number.POSITIVE_INFINITY);
    out.timer(REST, restUntilUs);
  }

  private finish(answer: Answer, out: Out): void {
    const { asked, told, answers } = this.state;
    const { id, session } = asked as Request;
    this.state.silent = answer.outcome === 'info' ? told.filter((player) => !Object.hasOwn(answers, player)) : [];
    this.state.asked = null;
    this.state.answer = null;
    out.timer(GIVE_UP, Number.POSITIVE_INFINITY);
    out.timer(REST, Number.POSITIVE_INFINITY);
    out.reply(0, { id, session, ...answer });
  }
}
