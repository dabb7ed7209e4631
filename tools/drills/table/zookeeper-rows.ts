/** The drills of ZooKeeper. */
import { mkdirSync } from 'node:fs';
import { askZooKeeper } from '../../../src/clusters/adapters/index.ts';
import { missingFor, programOf } from './programs.ts';
import { pages, quiet, type SystemDrills, ticket } from './row.ts';
import type { Stage } from './stage.ts';

const HOST = '127.0.0.1';
const JVM = '-Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dreadonlymode.enabled=true'.split(' ');
const CALL_MS = 2000;

const ownerOf = (port: number): string => `zookeeper-${port}`;
const addressOf = (port: number, host = HOST): string => `zookeeper://${host}:${port}`;

/** Three voters and an observer. Returns their client ports: the leader, the followers, the observer. */
async function ensemble(stage: Stage): Promise<readonly [number, number, number, number]> {
  const ports: number[] = [];
  const members: string[] = [];
  for (const [i, type] of ['participant', 'participant', 'participant', 'observer'].entries()) {
    ports.push(await stage.ports.take());
    members.push(`server.${i + 1}=${HOST}:${await stage.ports.take()}:${await stage.ports.take()}:${type}`);
  }
  const classes = ['zookeeper.jar', 'slf4j-simple.jar'].map((jar) => programOf('zookeeper', jar)).join(':');
  for (const [i, port] of ports.entries()) {
    const name = ownerOf(port);
    mkdirSync(stage.path(name));
    stage.write(`${name}/myid`, `${i + 1}`);
    const settings = `tickTime=1000 initLimit=40 syncLimit=5 admin.enableServer=false clientPortAddress=${HOST} clientPort=${port}`;
    const file = stage.write(`${name}.cfg`, [...settings.split(' '), `dataDir=${stage.path(name)}`, ...members].join('\n'));
    await stage.start(name, programOf('zookeeper', 'java'), [
      ...JVM,
      '-cp',
      classes,
      'org.apache.zookeeper.server.quorum.QuorumPeerMain',
      file,
    ]);
  }
  let ordered: readonly number[] = [];
  await stage.until('all servers serve', async () => {
    const said = await Promise.all(ports.map((port) => askZooKeeper({ host: HOST, port }, CALL_MS)));
    const modes = said.map((one) => (typeof one === 'string' ? null : one.mode));
    ordered = ['leader', 'follower', 'observer'].flatMap((mode) => ports.filter((_, i) => modes[i] === mode));
    return ordered.length === ports.length;
  });
  return ordered as [number, number, number, number];
}

export const zookeeperDrills: SystemDrills = {
  system: 'ZooKeeper',
  missing: () => missingFor('zookeeper'),
  rows: [
    {
      name: 'zookeeper-read-only',
      situation: 'two of three voters are killed, and the rest go into read-only mode',
      expected: pages('quorum-lost', 'no-quorum'),
      async run(stage) {
        const ports = await ensemble(stage);
        await stage.watch({ servers: ports.map((port) => addressOf(port)) });
        for (const port of ports.slice(0, 2)) await stage.processes.kill(ownerOf(port));
      },
    },
    {
      name: 'zookeeper-observer-dead',
      situation: 'the observer and one of three voters are killed',
      expected: ticket('server-silent', 'silence'),
      async run(stage) {
        const ports = await ensemble(stage);
        await stage.watch({ servers: ports.map((port) => addressOf(port)) });
        for (const port of ports.slice(2)) await stage.processes.kill(ownerOf(port));
      },
    },
    {
      name: 'zookeeper-idle',
      situation: 'nobody has written since the election, there is an observer, and the leader is named twice',
      expected: quiet('no alert', /3 followers agree/),
      async run(stage) {
        const ports = await ensemble(stage);
        await stage.watch({ servers: [...ports.map((port) => addressOf(port)), addressOf(ports[0], 'localhost')] });
      },
    },
  ],
};
