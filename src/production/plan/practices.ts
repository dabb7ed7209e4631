/** What a team does so that its system keeps its promises. A plan answers with yes or no. */
export const practices = [
  { name: 'fencingTokens', question: 'does storage refuse the holder of an older lock or lease (fencing tokens)?' },
  { name: 'idempotentRetries', question: 'may every request be sent twice without doing its work twice?' },
  { name: 'boundedCaches', question: 'does every cache have a limit on the age of what it answers?' },
  { name: 'partitionsTested', question: 'are network partitions tested?' },
  { name: 'upgradesTested', question: 'are old and new versions tested together, as in a rolling upgrade?' },
  { name: 'restoresTested', question: 'is a restore from the backup tested?' },
  { name: 'lagWatched', question: 'does somebody get an alert when replicas fall behind?' },
  { name: 'leadersWatched', question: 'does somebody get an alert when there are two leaders, or none?' },
  { name: 'replicasCompared', question: 'does somebody get an alert when replicas answer the same question differently?' },
  { name: 'clocksWatched', question: 'are clock drift and process pauses limited and watched?' },
] as const;

export type Practice = (typeof practices)[number]['name'];
