import { expect, test } from 'vitest';
import type { NodeId } from '../../../../base/core/index.ts';
import { explore } from '../../../../simulator/index.ts';
import { type Batch, type Digest, Pbft, type PbftMessage } from '../../index.ts';
import { pbftViews } from '../pbft-world.ts';

test('a proposal whose batch is not the one of its digest breaks agreement, if no replica checks it', () => {
  class TakesAnyProposal extends Pbft {
    #proposing = false;

    protected override prePrepared(from: NodeId, message: PbftMessage): void {
      this.#proposing = true;
      super.prePrepared(from, message);
      this.#proposing = false;
    }

    protected override isBatchOf(batch: Batch, digest: Digest): boolean {
      return this.#proposing || super.isBatchOf(batch, digest);
    }
  }
  expect(explore(pbftViews({ liar: 1, views: 2, claims: false }, TakesAnyProposal)).violations[0]?.property).toBe('agreement');
});
