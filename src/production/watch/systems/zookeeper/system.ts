/** ZooKeeper as a system that can be watched. */
import { serversAt, zookeeperForm } from '../../../../clusters/adapters/index.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { usualWords } from '../words.ts';
import { zookeeperCollector } from './look-at-zookeeper.ts';

export const zookeeper: SystemDefinition = {
  name: 'zookeeper',
  title: 'ZooKeeper',
  schemes: ['zookeeper'],
  process: { program: /^java$/, argument: /QuorumPeerMain/, usualPort: 2181 },
  words: usualWords,
  needsMajority: true,
  unit: 'transactions',
  position: (zxid) => `0x${zxid.toString(16)}`,
  form: 'zookeeper://HOST:PORT',
  asking(addresses, access) {
    const servers = serversAt(addresses, zookeeperForm, access);
    return { look: zookeeperCollector(servers), servers };
  },
};
