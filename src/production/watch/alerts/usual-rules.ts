/** The rules that hold unless the configuration says otherwise, and what each alert means to whoever it wakes. */
import type { TroubleKind } from '../polling/observation.ts';
import type { AlertRule, Runbook } from './rule.ts';

const troubles: { readonly [kind in TroubleKind]: Runbook } = {
  'split-brain': {
    meaning: 'Several servers lead one cluster and acknowledge writes at the same time.',
    impact: 'What clients write to one of them is missing at the other. Each further write makes it harder to bring them together.',
    diagnosis:
      'The alert names the servers and their epochs. The highest epoch is not always the right side, and two sides may have the same one. Find out which of them your clients use: connection strings, proxies, DNS.',
    remedy:
      'For PostgreSQL, Redis and etcd, run `npx lightcone recover` with the address of every server: it prints a plan, and with --apply it fences the side that you give up, saves its writes and resyncs it. Be quick under Patroni or Sentinel, which discard those writes within seconds. Otherwise stop that side, because clients can override a read-only default, and keep its data until its writes are copied.',
  },
  'stale-information': {
    meaning: 'A server shows data that are older than the limit.',
    impact: 'A client that reads there gets old values, and a failover to this server would lose what it does not have yet.',
    diagnosis:
      'Is it still connected to its primary? Compare its disk and network load with that of the others, and look for long queries.',
    remedy:
      'Route reads elsewhere until it has caught up. If the connection is gone, restore it; if the log it needs is gone, copy the data anew.',
  },
  'agreement-fails': {
    meaning: 'Nobody leads, writes take too long, or the lead changes again and again.',
    impact: 'Writes are slow or fail, and so do reads that need the leader.',
    diagnosis:
      'The alert says which. Look at round trips between the servers, at slow disks (fsync), and at pauses of their processes. If a leader stopped and nobody was promoted, the log of the automatic failover says why.',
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
    meaning: 'A write that was acknowledged is gone, or the primary came back empty or with older data.',
    impact: 'Clients have been told that something is stored, and it is not. Other writes of that time are probably lost, too.',
    diagnosis:
      'Was there a failover just before? Then the new leader did not have the last writes of the old one. Was there a restart? Then it may have lost its disk, or run without persistence.',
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
  'cannot-write': {
    meaning: "The primary does not answer or cannot commit, clients cannot reach it, or the canary's writes fail.",
    impact: 'Writes fail or hang. Replicas may still answer reads.',
    diagnosis:
      'The alert gives the cause: a silent primary, one that accepts no new session, a missing synchronous standby, a read-only setting, a full disk or memory. A PostgreSQL server in a smart shutdown waits for its last session. If the primary is silent, try it from another machine.',
    remedy:
      'Remove the cause, or restart the primary. Promote a replica only after the old primary is stopped or fenced: otherwise there may be two.',
  },
  'several-clusters': {
    meaning: 'The servers that are watched as one cluster have different cluster identifiers.',
    impact: 'If clients use all of these addresses, their writes go to different clusters.',
    diagnosis: 'The alert lists the identifiers. Did a server lose its disk and start a cluster of its own, or is an address wrong?',
    remedy: 'Take the stray server away from clients, keep its data, and let it join as a new member. Or correct the configuration.',
  },
  'second-primary': {
    meaning: 'A second server still claims to be the primary. It is not seen to take writes.',
    impact: 'Clients that reach it read old data. It becomes a split brain as soon as it commits.',
    diagnosis: 'The alert says what holds it back. Clients can override a read-only default and the wait for a synchronous standby.',
    remedy: 'Stop it, keep the writes that only it has, and let it join as a replica.',
  },
  'replica-diverged': {
    meaning: 'A replica has writes that the primary lacks, so it is on another history.',
    impact: 'It shows data that the cluster does not have. A failover to it may lose what was written since the fork.',
    diagnosis: 'Was a replica promoted that had received less than this one, or did a client write to this replica?',
    remedy: 'Route reads elsewhere. Save the writes that only it has, then rewind it or copy it anew from the primary.',
  },
  'replica-detached': {
    meaning: 'A replica answers, but its replication link is down.',
    impact: 'Its data get older, and the cluster has one current copy fewer.',
    diagnosis: "The replica's log says why: a wrong address or password, a log that the primary has removed, or a forked history.",
    remedy: 'Restore the link. If the log that it needs is gone, copy the data anew.',
  },
  disagreement: {
    meaning: 'A replica is in another epoch than the primary, or the nodes do not agree on who belongs to the cluster.',
    impact: 'The servers that are left behind show old data.',
    diagnosis: 'Which server does the replica follow, and can it reach the current primary?',
    remedy: 'Repair the network, or point the replica at the current primary.',
  },
  'server-silent': {
    meaning: 'A server does not answer, so its role is unknown.',
    impact: 'The cluster tolerates one failure fewer. The server may still serve clients that reach it, even as a second leader.',
    diagnosis: 'The alert says why: no connection, or no answer in time. Try the same from another machine.',
    remedy: 'Restart the server or repair the connection. If it was taken out for good, remove it from the watch.',
  },
  'watcher-problem': {
    meaning: 'The watcher cannot log in, lacks a privilege, is refused by a connection pooler, or gets an error that it does not know.',
    impact: 'The cluster may be healthy, but a failure could go unnoticed.',
    diagnosis: 'The alert names the server, and the grant or setting that is missing.',
    remedy: 'Grant it, or correct the password, the certificate or the address. Restart the watch after you change its files.',
  },
  unverified: {
    meaning: 'The servers answer, but do not show enough to call the cluster healthy.',
    impact: 'A broken link or a second primary could go unnoticed.',
    diagnosis: 'The alert says what is not known. Often a replica follows a server that is not in the configuration.',
    remedy: 'Add the missing server to the configuration. If the set-up is intended, silence this alert for the server.',
  },
  degraded: {
    meaning: 'A server reports a fault that does not stop writes, such as paused replay or failing WAL archiving.',
    impact: 'The cluster may tolerate fewer failures than it should. WAL that is not archived is missing from backups, and fills the disk.',
    diagnosis: "The alert says what the server reports. The server's log says since when.",
    remedy: 'Remove the cause. If it is intended, silence this alert for the server.',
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
export const usualRules: readonly AlertRule[] = Object.entries(troubles).map(ofTrouble);
