/** Model-labelled, from the rows and the product's source. */
import type { Cause, Label } from '../product.ts';

const STALE_OWNER: readonly Cause[] = [
  { first: { verb: 'SELECT', table: 'namespaces' }, harmful: { verb: 'UPDATE', table: 'namespaces' } },
  { first: { verb: 'SELECT', table: 'namespaces' }, harmful: { verb: 'UPDATE', table: 'namespace_ownerships' } },
  { first: { verb: 'SELECT', table: 'namespaces' }, harmful: { verb: 'INSERT', table: 'namespace_ownerships' } },
];

export const labels: readonly Label[] = [
  {
    names: ['race:changeOwner+changeOwner:namespace_ownerships:ended_at:read-namespaces-by-name'],
    verdict: 'real',
    reason: 'Both requests end the ownership of the owner that they have read, so two new ownerships stay open.',
    table: 'namespace_ownerships',
    causes: STALE_OWNER,
  },
  {
    names: ['error:changeOwner+changeOwner:duplicate-key:read-namespaces-by-name'],
    verdict: 'real',
    reason: 'Both requests see the old owner and insert the same ownership, so a repeated PUT fails.',
    table: 'namespace_ownerships',
    causes: STALE_OWNER,
  },
  {
    names: ['answer:completeRun+startRun', 'answer:completeRun+startRun:answer:write-run_states'],
    verdict: 'harmless',
    reason: "The response is built after the request's transaction, so it shows the run's current state, which the other request has set.",
  },
];
