/**
 * A Byzantine node for the explorer. Other nodes see only its messages, so it needs no state. It is the set of all
 * messages that it may send, in flight from the start on an unordered network. Each message arrives at any time, at most
 * once, or never. This covers every behaviour that uses only these messages.
 */
import type { Effects, Input, Node, NodeId, Proof, Value } from '../../base/core/index.ts';

/** A message that the node may send to another node. */
export interface Saying {
  readonly to: NodeId;
  /** The content that the node proves with its own key. Null: the message has no proof. */
  readonly content: Value | null;
  readonly proof: Proof;
  /** Returns the message with this proof. The signature is null if nothing is proved. */
  message(signature: Value): unknown;
}

export class LiarNode implements Node<unknown, unknown, unknown> {
  readonly #repertoire: readonly Saying[];
  readonly #habit: 'says all' | 'chooses';

  /**
   * `chooses`: messages that the node does not send are not in flight. Worlds that are checked once no message is in
   * flight need this.
   */
  constructor(repertoire: readonly Saying[], habit: 'says all' | 'chooses' = 'says all') {
    this.#repertoire = repertoire;
    this.#habit = habit;
  }

  step(input: Input<unknown, unknown>, out: Effects<unknown, unknown, unknown>): void {
    if (input.kind === 'start') {
      this.#repertoire.forEach(({ to, content, proof, message }, i) => {
        if (this.#habit === 'chooses' && out.choose(2) === 0) return;
        if (content === null) out.send(to, message(null), 0);
        else out.sign(i + 1, content, proof);
      });
    } else if (input.kind === 'signed') {
      const said = this.#repertoire[input.token - 1];
      if (said !== undefined) out.send(said.to, said.message(input.signature), 0);
    }
  }

  clone(): LiarNode {
    return this;
  }

  encode(): void {}
}
