/**
 * `lightcone check` on the services of bench/zoo. Users put the names of findings into `accept`, so a name may change only if an alias remains.
 * The search waits for jobs in real time, so this campaign needs idle cores.
 */
import { it } from 'vitest';
import { check } from '../../bench/command/simulate.ts';
import { programOf } from '../../bench/zoo/catalog.ts';
import { isRightFinding, wrongCauseOf } from '../../bench/zoo/figures.ts';
import { services } from '../../bench/zoo/rows.ts';
import { threadedServers } from '../support/threaded-servers.ts';

const FINDINGS: { readonly [service: string]: string } = {
  'wallet-top-up': 'race:topUp+topUp:wallets',
  'subscription-renewal': 'race:renew+renew:subscriptions',
  'password-overwrite': 'race:changePassword+rename:users',
  'json-preferences': 'race:setLanguage+setTheme:profiles',
  'last-admin': 'race:demoteAda+demoteBob:members',
  'workshop-seats': 'race:register+register:registrations',
  'sms-quota': 'race:send+send:quota',
  'keyed-mutex': 'race:spend+spend:budgets',
  'order-never-shipped': 'retry:order:warehouse.example',
  'cancelled-but-shipped': 'race:cancel+ship:orders',
  'tenant-in-module': 'race:writeAsAcme+writeAsGlobex:notes',
  'invoice-numbers': 'race:issue+issue:invoices',
  'magic-link': 'race:openLink+openLink:session',
  'stale-product-cache': 'race:reprice+view:product',
  'search-index-order': 'race:retitle+retitle:search.example',
  'torn-overview': 'answer:overview+save',
  'expiring-cart-lock': 'race:addItem+addItem:cart',
  'half-done-signup': 'retry:signUp:workspaces',
  'stuck-idempotency-key': 'retry:open:idempotency:request',
  'double-refund': 'retry:refund:payments.example',
  'popped-job-lost': 'retry:upload:image:photo',
  'duplicate-accounts': 'race:register+register:accounts',
  'playlist-second-try': 'race:addTrack+addTrack:playlists',
  'wiki-revisions': 'race:edit+edit:pages',
  'job-claimed-twice': 'race:remind+remind:mail.example',
};

it.concurrent.for(services)('$name gets its verdict, its finding and its cause', async (service, { expect, skip }) => {
  const server = threadedServers.find(({ database }) => service.databases.includes(database));
  if (server?.lacks) skip(server.lacks);
  const { verdict, findings, message } = await check(programOf(service), server?.env);
  const expected = service.reason === undefined ? ['pass', []] : ['violation', [FINDINGS[service.name]]];
  expect([verdict, findings.map(({ name }) => name)], message).toEqual(expected);
  expect(findings.filter((finding) => !isRightFinding(service, finding))).toEqual([]);
  expect(findings.flatMap((finding) => wrongCauseOf(service, finding) ?? [])).toEqual([]);
});
