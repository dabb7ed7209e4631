/** The protocols that are compared, with how each is simulated. */
import { protocols } from '../../src/api/built-in-protocols/index.ts';
import type { ComparedProtocol, Subject } from '../../src/simulator/index.ts';

export interface ComparedSubject extends ComparedProtocol {
  readonly subject: Subject;
}

export const compared: readonly ComparedSubject[] = protocols.flatMap((protocol) =>
  protocol.compared.map((row) => ({ ...row, subject: protocol.subject() })),
);
