/** The rules that hold unless the configuration says otherwise, and what each alert means to whoever it wakes. */
import type { TroubleKind } from '../observation.ts';
import type { AlertRule, Runbook } from './rule.ts';

const MINUTE_MS = 60_000;

const troubles: { readonly [kind in TroubleKind]: Runbook } = {
  'split-brain': {
    meaning: 'Several servers lead one cluster and acknowledge writes at the same time.',
    impact: 'What clients write to one of them is missing at the other. Each further write makes it harder to bring them together.',
    diagnosis:
      'The alert names the servers and their epochs. The one with the highest epoch was promoted last. Find out which of them your clients use: connection strings, proxies, DNS.',
    remedy:
      'Stop writes to the older leader first: take it off the network or set it to read-only. Keep its data until the writes that only it has are copied. Then let it join as a follower, for example with pg_rewind.',
  },
  'stale-information': {
    meaning: 'A server shows data that are older than the limit.',
    impact: 'A client that reads there gets old values, and a fail-over to this server would lose what it does not have yet.',
    diagnosis:
      'Is it still connected to its primary? Compare its disk and network load with that of the others, and look for long queries.',
    remedy:
      'Route reads elsewhere until it has caught up. If the connection is gone, restore it; if the log it needs is gone, copy the data anew.',
  },
  'agreement-fails': {
    meaning: 'Nobody leads, writes are not decided or take too long, or the lead changes again and again.',
    impact: 'Writes are slow or fail, and so do reads that need the leader.',
    diagnosis:
      'The alert says which. Look at round trips between the servers, at slow disks (fsync), and at pauses of their processes. If a leader stopped and nobody was promoted, the log of the automatic fail-over says why.',
    remedy:
      'Relieve or replace the slow server. If round trips are long, raise the election timeout. Promote a server by hand only if the old leader cannot come back by itself.',
  },
  contradiction: {
    meaning: 'Servers that are at the same position hold different data, or tell different things.',
    impact: 'The answer depends on the server that is asked. Copies and backups of the wrong one spread the error.',
    diagnosis: 'The alert says which server differs from the majority. Look for disk errors, changes by hand, and different versions.',
    remedy: 'Take that server out, keep its data for the analysis, and copy it anew from the others.',
  },
  'spreading-inconsistency': {
    meaning: 'One part after another holds data that contradict the others.',
    impact: 'Services act on wrong data and pass them on.',
    diagnosis: 'The part that differed first is the likely origin. What was changed there shortly before?',
    remedy: 'Stop what that part sends out, then correct the others in the order in which they were reached.',
  },
  'quorum-lost': {
    meaning: 'Less than a majority of the servers answers, so nothing can be agreed on.',
    impact: 'Writes fail, and so do reads that promise the latest state.',
    diagnosis: 'Are the silent servers down, or only out of reach from here? Ask them from another place.',
    remedy:
      'Bring back enough servers. Force a smaller cluster only if the others are lost for good: otherwise there may be two clusters later.',
  },
  partition: {
    meaning: 'Some servers cannot reach others, perhaps in one direction only.',
    impact: 'The smaller side cannot write, and may serve old data.',
    diagnosis: 'The alert names the broken links. Look at firewalls, routes and the switches between them.',
    remedy: 'Repair the network. Until then, route clients to the side that has the majority.',
  },
  'lost-write': {
    meaning: 'A write that was acknowledged is gone.',
    impact: 'Clients have been told that something is stored, and it is not. Other writes of that time are probably lost, too.',
    diagnosis: 'Was there a fail-over just before? Then the new leader did not have the last writes of the old one.',
    remedy:
      'Keep the data of the old leader: the writes may still be there. To avoid it, let writes wait for a second server (synchronous replication).',
  },
  'clock-offset': {
    meaning: "A server's clock differs from the others.",
    impact: 'Leases, expiry times and "the last write wins" go wrong.',
    diagnosis: 'Is the time service running there, and does it reach its sources (chronyc tracking)?',
    remedy: 'Restart the time service. Let it correct the clock slowly where a jump would do harm.',
  },
  'prediction-missed': {
    meaning: 'The cluster is slower or less available than its plan says.',
    impact: 'Promises that rely on the plan may not hold.',
    diagnosis: 'Compare measured round trips with those of the plan, and the places of the servers with the planned ones.',
    remedy: 'Correct the plan or the cluster, whichever is wrong.',
  },
};

const ofTrouble = ([kind, runbook]: [string, Runbook]): AlertRule => ({
  name: kind,
  when: { trouble: kind as TroubleKind },
  runbook,
  forMs: 0,
  severity: 'page',
});

/** How long a trouble lasts before it counts is decided where it is found. */
export const usualRules: readonly AlertRule[] = [
  ...Object.entries(troubles).map(ofTrouble),
  {
    name: 'server-silent',
    when: { state: 'silence' },
    forMs: MINUTE_MS,
    severity: 'ticket',
    runbook: {
      meaning: 'A server does not answer, so its role is unknown.',
      impact: 'The cluster tolerates one failure fewer. The server may still serve clients that reach it, even as a second leader.',
      diagnosis: 'The alert says why: no connection, no answer in time, or a refused login. Try the same from another machine.',
      remedy: 'Restart the server or repair the connection. If it was taken out for good, remove it from the watch.',
    },
  },
];
