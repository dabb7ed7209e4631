/** The protocols that are compared, with how each is simulated. */
import { type ComparedProtocol, protocols, type Subject } from '../../src/catalog/index.ts';

export interface ComparedSubject extends ComparedProtocol {
  readonly subject: Subject;
}

export const compared: readonly ComparedSubject[] = protocols.flatMap((protocol) =>
  protocol.compared.map((row) => ({ ...row, subject: protocol.subject() })),
);
