/**
 * The chain fork of March 2013, after BIP 50. Nodes of version 0.7 reject a valid block that needs too many database locks. The
 * rules, the shares of hash power and the remedy follow that report. The heights and times are those of a run with five miners.
 */
import type { NodeId, Value } from '../../../base/core/index.ts';
import { type AnyNode, Invariants, type Subject, type WatchedWorld } from '../../../simulator/index.ts';
import type { Fault } from '../../../verdicts/scenario/index.ts';
import { blockId, type ChainIndication, GENESIS, type Nakamoto } from '../../nakamoto/index.ts';
import { nakamoto } from '../../nakamoto/verify/index.ts';
import { answerOf, runScript } from '../scripted-run.ts';
import type { ChainPicture, MinedBlock, Study, StudyRun } from '../study.ts';

export const memos = { large: 'large block', merchant: 'pays the merchant', back: 'pays himself' } as const;

const SEED = 65;
/** n1 and n2 are the pools, and n3 is the merchant's node. These three run 0.8. */
const POWERS = [3, 2, 1, 2, 2];
const [POOLS, MERCHANT] = [[1, 2], 3];
const CONFIRMATIONS = 6;
const DOWNGRADE_MS = 14_000;
const DURATION_MS = 26_000;

/** Keeps every block, and every move of a node to another block. */
class ChainLog extends Invariants {
  readonly blocks: MinedBlock[] = [];
  readonly tips: ChainPicture['tips'][number][] = [];
  world: WatchedWorld | undefined;

  override indicated(_id: NodeId, given: unknown): void {
    const indication = given as ChainIndication;
    if (indication.kind !== 'mined') return;
    const { parent, height, miner, transactions } = indication.block;
    const paid = transactions.map(({ memo }) => memo);
    const forked = paid.includes(memos.large) || this.blocks.some((block) => block.id === parent && block.forked);
    this.blocks.push({ id: blockId(indication.block), parent, height, miner, atUs: this.world?.now ?? 0, forked, memos: paid });
  }

  override stepped(node: NodeId, stepped: AnyNode): void {
    const { tree, config } = stepped as unknown as Nakamoto;
    const [block, version] = [tree.tip.id, config.rules.version === 1 ? '0.7' : '0.8'];
    const last = this.tips.findLast((tip) => tip.node === node);
    if (last?.block !== block || last.version !== version) this.tips.push({ node, atUs: this.world?.now ?? 0, block, version });
  }
}

const pay = (coin: string, memo: string, locks: number) => ({ request: (): Value => ({ f: 'pay', coin, memo, locks, format: 1 }) });

function miners(log: ChainLog): Subject {
  const base = nakamoto.subject();
  return {
    ...base,
    version: 2,
    create: (id, peers, settings, version) => base.create(id, peers, { ...settings, upgraded: version === 2 ? MERCHANT : 0 }, version),
    actions: { large: pay('many inputs', memos.large, 12), merchant: pay('coin', memos.merchant, 1), back: pay('coin', memos.back, 1) },
    invariants: (_reach, world) => Object.assign(log, { world }),
  };
}

interface Fork {
  readonly picture: ChainPicture;
  readonly merchantWasPaid: boolean;
  /** The blocks that a node follows at the end, from the first. */
  chainOf(node: NodeId): readonly MinedBlock[];
}

function runFork(downgrade: boolean): Fork {
  const log = new ChainLog();
  const faults = POOLS.map((pool): Fault => ({ fault: 'version', node: `n${pool}`, version: 1, atMs: DOWNGRADE_MS }));
  const patience = { attemptMs: DURATION_MS, giveUpMs: DURATION_MS };
  const run = runScript(
    { name: nakamoto.name, subject: () => miners(log) },
    {
      seed: SEED,
      nodes: POWERS.length,
      durationMs: DURATION_MS,
      settings: {
        fork: 'locks',
        powers: POWERS,
        confirmations: CONFIRMATIONS,
        intervalMs: 1000,
        tickMs: 250,
        announceMs: 2000,
        ...patience,
      },
      faults: downgrade ? faults : [],
      operations: [
        { atMs: 2000, node: 'n1', f: 'large' },
        { atMs: 5000, node: `n${MERCHANT}`, f: 'merchant' },
        { atMs: 5000, node: 'n5', f: 'back' },
      ],
    },
  );
  const upTo = (id: string): readonly MinedBlock[] =>
    log.blocks.filter((block) => block.id === id).flatMap((block) => [...upTo(block.parent), block]);
  const payment = answerOf(run, 1);
  return {
    picture: { kind: 'chain', blocks: log.blocks, tips: log.tips, endUs: run.recording.endUs },
    merchantWasPaid: payment.outcome === 'ok' && payment.endUs < DOWNGRADE_MS * 1000,
    chainOf: (node) => upTo(log.tips.findLast((tip) => tip.node === node)?.block ?? GENESIS),
  };
}

const has = (chain: readonly MinedBlock[], memo: string): boolean => chain.some((block) => block.memos.includes(memo));
const forkedNodes = (fork: Fork): number => POWERS.filter((_, i) => has(fork.chainOf(i + 1), memos.large)).length;

function outcomeOf(fork: Fork): string {
  if (forkedNodes(fork) === 0) return 'Old chain wins';
  return forkedNodes(fork) === POWERS.length ? 'New chain wins' : 'Two chains';
}

function failure(fork: Fork): StudyRun {
  const [newer, older] = [fork.chainOf(MERCHANT), fork.chainOf(POWERS.length)];
  const shared = newer.filter((block) => older.includes(block)).length;
  return {
    role: 'failure',
    design: 'Wait for the longest chain to win',
    outcome: outcomeOf(fork),
    shown: forkedNodes(fork) === MERCHANT && newer.length > older.length && fork.merchantWasPaid && has(older, memos.back),
    story: [
      `A node follows the longest chain that it finds valid. After block ${shared}, the 0.8 chain grows by **${newer.length - shared} blocks** and the 0.7 chain by **${older.length - shared}**. ` +
        'The old nodes reject the longer one, and the new nodes have no reason to leave it.',
      `No link has failed, and nobody lies about a block. Yet one coin pays a merchant on one chain, with ${CONFIRMATIONS} confirmations, and returns to its owner on the other.`,
    ],
    picture: fork.picture,
  };
}

function fix(fork: Fork): StudyRun {
  const kept = fork.chainOf(MERCHANT);
  const abandoned = Math.max(0, ...fork.picture.blocks.filter(({ forked }) => forked).map(({ height }) => height));
  const first = fork.picture.blocks.find(({ forked }) => forked)?.height ?? 0;
  return {
    role: 'fix',
    design: 'Two pools go back to 0.7',
    outcome: outcomeOf(fork),
    shown: forkedNodes(fork) === 0 && fork.merchantWasPaid && has(kept, memos.back),
    story: [
      'As BTCGuild and Slush did in 2013, the pools n1 and n2 downgrade. Most of the hash power now builds the chain that every version accepts. ' +
        'Once it is the longer one, n3 follows it too, although it still runs 0.8.',
      `The price: **${abandoned - first + 1} blocks** are abandoned, and the merchant’s confirmed payment with them. BIP 50 records at least one large double spend.`,
      'Two versions of your own service meet at each deployment. `lightcone simulate FILE --upgrade-from main` tests that, and `examples/upgrades` has six releases that fail it.',
    ],
    picture: fork.picture,
  };
}

export function bitcoinFork(): Study {
  const [waiting, downgraded] = [runFork(false), runFork(true)];
  const sum = (powers: readonly number[]): number => powers.reduce((a, b) => a + b, 0);
  return {
    name: 'bitcoin-fork',
    title: 'The day Bitcoin had two histories',
    basis: {
      label: 'Source: BIP 50',
      note:
        'The cause, the 60 % and the remedy are from that post-mortem. Block counts are those of this run with five miners. ' +
        'Here the coin is sent to both sides at once; in 2013 the second payment most likely got in when the downgrades emptied the pools’ queues.',
      url: 'https://github.com/bitcoin/bips/blob/master/bip-0050.mediawiki',
    },
    setup:
      'In March 2013, a valid block needed more Berkeley DB locks than some nodes before version 0.8 had, and they rejected it. ' +
      `Version 0.8 used LevelDB and accepted it. So a new chain began, beside the old one. Here n1, n2 and n3 run 0.8, with ${(100 * sum(POWERS.slice(0, MERCHANT))) / sum(POWERS)} % of the hash power.`,
    question: {
      text: 'The network is healthy, and nobody intervenes. How does it end?',
      choices: ['New chain wins', 'Old chain wins', 'Two chains'],
      answer: outcomeOf(waiting),
    },
    runs: [failure(waiting), fix(downgraded)],
  };
}
