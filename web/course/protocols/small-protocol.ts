/** The frame of a protocol that exists to show one idea. It has no invariants: its lesson judges the run. */
import type { Effects, RequestInput, Value } from '../../../src/base/core/index.ts';
import { defineProtocol, type ProtocolSpec } from '../../../src/simulator/index.ts';
import { type LabProtocol, labProtocol } from '../../lab/model/lab-protocol.ts';

export function smallProtocol<M, R, I, S extends object, P extends object>(
  spec: Omit<ProtocolSpec<M, R, I, S, P>, 'survives'>,
  looks: Partial<Omit<LabProtocol, 'definition'>>,
): LabProtocol {
  const definition = defineProtocol<M, R, I, S, P>({ model: null, survives: ['partition', 'delay', 'pause'], ...spec });
  return labProtocol(definition, { onlyInLab: true, hasNoRules: true, captionsByState: true, legend: {}, ...looks });
}

/** Answers a request. */
export function answer(out: Pick<Effects<never, never, never>, 'reply'>, { from, request }: RequestInput, value: Value = null): void {
  out.reply(from, { id: request.id, session: request.session, outcome: 'ok', value });
}

export const friends = ['Ana', 'Ben', 'Cem', 'Dee', 'Eli', 'Fay', 'Gus', 'Hal'] as const;
