/** The address forms of client ports that need no parser of their own. */
import type { AddressForm } from './server-address.ts';

export const natsClientForm: AddressForm = { system: 'NATS', scheme: 'nats', tlsScheme: 'tls', port: 4222, login: true };

export const zookeeperForm: AddressForm = { system: 'ZooKeeper', scheme: 'zookeeper', port: 2181 };
