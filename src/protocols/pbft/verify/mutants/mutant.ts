/** A mutant of PBFT: a replica or a client with one wrong decision. */
import type { NodeId } from '../../../../base/core/index.ts';
import type { KnownBug } from '../../../../simulator/index.ts';
import { enoughReplies, Pbft, PbftClient, type PbftClientConfig, type PbftDecisions, pbftDecisions } from '../../index.ts';
import type { PbftClass, PbftClientClass } from '../pbft.ts';

export interface PbftMutant extends KnownBug {
  readonly pbft: PbftClass;
  readonly client: PbftClientClass;
}

export function pbftMutant(id: string, about: string, expected: string, pbft: PbftClass): PbftMutant {
  return { id, about, expected, pbft, client: PbftClient };
}

export function harmlessPbftMutant(id: string, about: string, harmless: string, pbft: PbftClass): PbftMutant {
  return { id, about, expected: 'nothing', harmless, pbft, client: PbftClient };
}

export function pbftClientMutant(id: string, about: string, expected: string, wrong: Partial<PbftDecisions>): PbftMutant {
  const client = class extends PbftClient {
    constructor(node: NodeId, config: PbftClientConfig) {
      super(node, config, enoughReplies(node, config, { ...pbftDecisions, ...wrong }));
    }
  };
  return { id, about, expected, pbft: Pbft, client };
}
