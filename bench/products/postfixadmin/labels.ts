/** Model-labelled, from the rows and the product's source. */
import type { Label } from '../product.ts';

export const labels: readonly Label[] = [
  {
    names: ['race:addAlias+addOtherAlias:alias'],
    verdict: 'real',
    reason: 'create_allowed counts the aliases in a join with the domain. Both requests see room, and exceed the limit.',
    table: 'alias',
    causes: [{ first: { verb: 'SELECT', table: 'domain', has: 'join' }, harmful: { verb: 'INSERT', table: 'alias' } }],
  },
  {
    names: ['race:addMailbox+deleteDomain:alias', 'race:addMailbox+deleteDomain:mailbox', 'race:addMailbox+deleteDomain:log'],
    verdict: 'real',
    reason: 'The domain is deleted after the check that it exists, which leaves a mailbox and its alias without a domain.',
    table: 'mailbox',
    causes: [
      { first: { verb: 'SELECT', table: 'domain' }, harmful: { verb: 'INSERT', table: 'mailbox' } },
      { first: { verb: 'SELECT', table: 'domain' }, harmful: { verb: 'INSERT', table: 'alias' } },
    ],
  },
  {
    names: ['race:addOtherAlias+deleteDomain:alias', 'race:addAlias+deleteDomain:alias'],
    verdict: 'real',
    reason: "DomainHandler deletes the domain's aliases before the domain, so an alias that is added in between has no domain.",
    table: 'alias',
    causes: [
      { first: { verb: 'SELECT', table: 'domain' }, harmful: { verb: 'INSERT', table: 'alias' } },
      { first: { verb: 'DELETE', table: 'alias' }, harmful: { verb: 'DELETE', table: 'domain' } },
    ],
    isLater: true,
  },
  {
    names: ['race:deleteAlias+deleteAlias:log', 'race:deleteDomain+deleteDomain:log'],
    verdict: 'harmless',
    reason: 'The row is gone either way, and each request logs the deletion.',
    isLater: true,
  },
  {
    names: ['race:addOtherAlias+deleteDomain:log', 'race:addAlias+deleteDomain:log', 'race:deleteAlias+deleteDomain:log'],
    verdict: 'harmless',
    reason: 'The log keeps one more line about the deleted domain.',
    isLater: true,
  },
];
