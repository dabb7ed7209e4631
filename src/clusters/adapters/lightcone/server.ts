/** Starts the members of Lightcone's store. A member that lost its disk replaces itself through the others. */
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Member, startCluster } from '../etcd/server.ts';
import { hostPort } from '../link-book.ts';
import { numberSetting } from '../settings.ts';
import type { RunningSystem, StartContext } from '../system.ts';

/** It takes a `ServerConfig` in JSON. */
const script = fileURLToPath(
  new URL(`../../../libraries/store/server/member-process${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url),
);

const clientUrlOf = ({ client }: Member): string => `http://${hostPort(client)}`;

export function startLightcone(context: StartContext): Promise<RunningSystem> {
  const { version } = JSON.parse(readFileSync(new URL('../../../../package.json', import.meta.url), 'utf8')) as { version: string };
  const clusterId = String(randomInt(1, 2 ** 47));
  return startCluster(context, {
    system: 'lightcone',
    version,
    isEtcd: false,
    command(member, members, directory, rejoins) {
      const founders = members.map((each, at) => ({
        id: at + 1,
        name: each.name,
        peerUrl: each.advertised,
        clientUrls: [clientUrlOf(each)],
        learner: false,
      }));
      const config = {
        name: member.name,
        dir: join(directory, 'data'),
        clientUrl: clientUrlOf(member),
        peerUrl: member.advertised,
        listenPeerUrl: `http://${hostPort(member.peer)}`,
        origin: rejoins
          ? { join: members.filter((other) => other !== member).map(clientUrlOf) }
          : { found: { clusterId, members: founders } },
        electionTimeoutMs: numberSetting(context.settings, 'electionTimeoutMs', 500),
        quotaBytes: numberSetting(context.settings, 'quotaBytes', 0) || undefined,
      };
      return { command: process.execPath, args: [script, JSON.stringify(config)] };
    },
  });
}
