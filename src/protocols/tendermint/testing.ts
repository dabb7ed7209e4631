/**
 * Tendermint nodes in the hand of a test (`TestCluster` of core): signatures that say what they stand for, links that tests
 * cut, and words that they put into the mouths of nodes.
 */
import { contentHash, type NodeId, type Reply, type RequestMode, type Value } from '../../base/core/index.ts';
import { TestCluster } from '../../base/core/testing.ts';
import { type Block, blockId, contextOf, requestContent, type SignedCommand } from './block.ts';
import { defaultTendermintConfig, type TendermintConfig } from './config.ts';
import type { TendermintMessage } from './message.ts';
import type { TendermintRecord } from './record.ts';
import { contentOf, type Statement } from './statement.ts';
import { Tendermint } from './tendermint.ts';
import type { TendermintIndication } from './tendermint-base.ts';

/** A signature that nobody else could have made, as far as this goes. */
export const signatureOf = (signer: NodeId, content: Value): Value => `${signer} ${contentHash(content)}`;

/** A statement, signed by `signer`. */
export function stated(signer: NodeId, says: Partial<Statement>): Statement {
  const bare: Statement = { type: 'prevote', height: 1, round: 0, value: null, validRound: -1, signer, signature: null, ...says };
  return { ...bare, signature: signatureOf(signer, contentOf(bare)) };
}

/** What `client` asks, signed. */
export function commandOf(client: NodeId, id: number, op: Value, admin = false): SignedCommand {
  return { session: client, id, op, admin, client, signature: signatureOf(client, requestContent(client, id, op, admin)) };
}

/** The next block of `node`'s chain. */
export function blockOf(node: Tendermint, parts: Partial<Block> = {}): Block {
  const { chain } = node;
  return { height: chain.height, context: contextOf(chain), author: 1, commands: [], evidence: [], ...parts };
}

export const certificateOf = (block: Block, signers: readonly NodeId[], says: Partial<Statement> = {}): Statement[] =>
  signers.map((signer) => stated(signer, { type: 'precommit', height: block.height, value: blockId(block), ...says }));

export class Group {
  readonly cluster: TestCluster<TendermintMessage, TendermintRecord, TendermintIndication, Tendermint>;
  readonly sent: { readonly from: NodeId; readonly to: NodeId; readonly message: TendermintMessage }[] = [];
  readonly told: { readonly node: NodeId; readonly indication: TendermintIndication }[] = [];
  readonly replies: { readonly node: NodeId; readonly reply: Reply }[] = [];
  /** False: the message is lost. */
  passes: (from: NodeId, to: NodeId, message: TendermintMessage) => boolean = () => true;

  constructor(count: number, config: Partial<TendermintConfig> = {}) {
    const peers = Array.from({ length: count }, (_, i) => i + 1);
    this.cluster = new TestCluster(peers, (id) => new Tendermint(id, peers, { ...defaultTendermintConfig, ...config }), {
      linkUs: (from, to, payload) => {
        const message = payload as TendermintMessage;
        this.sent.push({ from, to, message });
        return this.passes(from, to, message) ? [0] : [];
      },
      sign: signatureOf,
      verify: (_node, signer, content, signature) => signature === signatureOf(signer, content),
      indication: (node, indication) => void this.told.push({ node, indication }),
      reply: (node, _to, reply) => void this.replies.push({ node, reply }),
    });
    for (const id of peers) this.start(id);
    this.drain();
  }

  node(id: NodeId): Tendermint {
    return this.cluster.node(id) as Tendermint;
  }

  /** Also a restart: with what the disk kept. */
  start(id: NodeId): void {
    this.cluster.start(id);
  }

  hears(id: NodeId, from: NodeId, message: TendermintMessage): void {
    this.cluster.host(id).message(from, message);
    this.drain();
  }

  /** Ask node `id` what a client asks. */
  ask(id: NodeId, { session, id: number, op, admin, client, signature }: SignedCommand): void {
    this.#request(id, number, session, { client, op, signature }, admin ? 'admin' : 'write');
  }

  /** The layer above has a snapshot of all positions up to `index`. */
  compact(id: NodeId, index: number, snapshot: Value): Reply | undefined {
    const before = this.replies.length;
    this.#request(id, 1, 0, { type: 'compact', index, snapshot }, 'admin');
    return this.replies[before]?.reply;
  }

  #request(id: NodeId, number: number, session: number, op: Value, mode: RequestMode): void {
    this.cluster.ask(id, { id: number, session, op, mode }, 9);
    this.drain();
  }

  /** Deliver until nothing is under way. */
  drain(): void {
    this.cluster.settle();
  }

  /** Let `us` microseconds pass. */
  run(us: number): void {
    this.cluster.run(us);
  }
}

/** Every operation that node `id` was told to apply. */
export const applied = (group: Group, id: NodeId): unknown[] =>
  group.told.flatMap(({ node, indication }) =>
    node === id && indication.kind === 'apply' ? indication.commands.map((command) => command?.op ?? null) : [],
  );
