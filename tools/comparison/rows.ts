/** The protocols that are compared, with how each is simulated. */
import { protocols } from '../../src/catalog/index.ts';
import type { ComparedProtocol, Subject } from '../../src/simulation/index.ts';

export interface ComparedSubject extends ComparedProtocol {
  readonly subject: Subject;
}

export const compared: readonly ComparedSubject[] = protocols.flatMap((protocol) =>
  protocol.compared.map((row) => ({ ...row, subject: protocol.subject() })),
);
