/** A mutant of Tendermint: the protocol, or its client, with one wrong decision. */
import { QuorumClient } from '../../../../base/ordering/index.ts';
import type { KnownBug } from '../../../../simulator/index.ts';
import { Tendermint } from '../../index.ts';
import type { QuorumClientClass, TendermintClass } from '../tendermint.ts';

export interface TendermintMutant extends KnownBug {
  readonly node: TendermintClass;
  readonly client: QuorumClientClass;
  /** It takes many seeds to find. @deprecated Use `late` of the protocol's definition. */
  readonly slow?: true;
}

export const mutant = (id: string, about: string, expected: string, node: TendermintClass): TendermintMutant => ({
  id,
  about,
  expected,
  node,
  client: QuorumClient,
});

export const clientMutant = (id: string, about: string, expected: string, client: QuorumClientClass): TendermintMutant => ({
  ...mutant(id, about, expected, Tendermint),
  client,
});

export const harmlessMutant = (id: string, about: string, harmless: string, node: TendermintClass): TendermintMutant => ({
  ...mutant(id, about, 'nothing', node),
  harmless,
});
