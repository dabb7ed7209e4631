/** etcd as a system that can be watched. */

import { etcdMembersAt } from '../../../../clusters/adapters/index.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { etcdCollector } from './look-at-etcd.ts';
import { etcdWords } from './words.ts';

export const etcd: SystemDefinition = {
  name: 'etcd',
  title: 'etcd',
  schemes: ['http', 'https'],
  process: { program: /^etcd$/, usualPort: 2379, option: /--listen-client-urls[=\s]https?:\/\/[^\s,]*:(\d+)/ },
  recover: { scheme: 'http' },
  comparesData: true,
  words: etcdWords,
  needsMajority: true,
  unit: 'entries',
  position: String,
  form: 'http://HOST:PORT',
  asking(addresses, { compareEveryMs, environment, password, ...encryption }) {
    const members = etcdMembersAt(addresses, environment, password, encryption);
    return { look: etcdCollector(members, compareEveryMs), servers: members };
  },
};
