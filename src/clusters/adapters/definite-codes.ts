/**
 * Error codes which prove that an operation did not and will not take effect. Each code names the place in the server's
 * source that proves it: the server refuses before it proposes, executes or commits anything. Any other code leaves the
 * outcome open. etcd, for example, first writes and then reports that its space is exceeded.
 */
import { Refused } from './completion.ts';

/** The codes by system. Each was verified in the source of the first and the last version that its line names. */
export const definiteCodes = {
  /** 3.4, 3.5, 3.6; the codes are the first words of its messages. */
  etcd: {
    TOO_MANY_REQUESTS: 'v3_server.go, processInternalRaftRequestOnce: before Propose',
    REQUEST_IS_TOO_LARGE: 'v3_server.go, processInternalRaftRequestOnce: before Propose',
    INVALID_AUTH_TOKEN: 'v3_server.go, processInternalRaftRequestOnce: before Propose',
    NO_LEADER: 'v3rpc/interceptor.go, newUnaryInterceptor: before the request is handled',
    NOT_CAPABLE: 'v3rpc/interceptor.go, newUnaryInterceptor: before the request is handled',
    DUPLICATE_KEY_GIVEN_IN_TXN: 'v3rpc/key.go, Txn: before the request is handed on',
    TOO_MANY_OPERATIONS_IN_TXN: 'v3rpc/key.go, Txn: before the request is handed on',
    USER_NAME_IS_EMPTY: 'apply_auth.go, Put and Txn: every permission is checked before the first write',
    PERMISSION_DENIED: 'apply_auth.go, Put and Txn: every permission is checked before the first write',
    REVISION_OF_AUTH_STORE_IS: 'apply_auth.go, Put and Txn: every permission is checked before the first write',
    REQUESTED_LEASE_NOT_FOUND: 'apply.go (3.6: txn.go), Put and Txn: leases are looked up before the first write',
  },
  /** Redis 6.0, 6.2, 7.0, 7.2, 8.0, Valkey 8.0. A script that has written is not refused with any of them (script.c). */
  'redis-sentinel': {
    READONLY: 'server.c, processCommand: before the command is called',
    NOREPLICAS: 'server.c, processCommand: before the command is called',
    MISCONF: 'server.c, processCommand: before the command is called',
    OOM: 'server.c, processCommand: before the command is called',
    MASTERDOWN: 'server.c, processCommand: before the command is called',
    LOADING: 'server.c, processCommand: before the command is called',
    BUSY: 'server.c, processCommand: before the command is called',
    NOAUTH: 'server.c, processCommand: before the command is called',
  },
  /** 13 to 18; only as an ERROR: after a FATAL or a PANIC the transaction may be committed. */
  postgres: {
    SQL_23505: 'nbtinsert.c, _bt_check_unique: while the statement runs',
    SQL_25006: 'utility.c, PreventCommandIfReadOnly: before the statement runs',
    SQL_40001: 'predicate.c, nodeModifyTable.c: while the statement runs, or in CommitTransaction before the commit is recorded',
    SQL_40P01: 'deadlock.c, DeadLockReport: while the statement waits for a lock',
    ROLLED_BACK: 'utility.c, standard_ProcessUtility: the answer to the COMMIT of a transaction that had failed',
  },
  /** 3.8, 3.9. */
  zookeeper: {
    NO_NODE: 'PrepRequestProcessor.java, getRecordForPath: before the transaction is made',
    BAD_VERSION: 'PrepRequestProcessor.java, checkAndIncVersion: before the transaction is made',
    NODE_EXISTS: 'PrepRequestProcessor.java, pRequest2TxnCreate: before the transaction is made',
    NO_AUTH: 'ZooKeeperServer.java, checkACL: before the transaction is made',
    QUOTA_EXCEEDED: 'ZooKeeperServer.java, checkQuota: before the transaction is made',
  },
  /** 2.9 to 2.12. */
  nats: {
    NO_RESPONDERS: 'client.go, processInboundClientMsg: the message was delivered to nobody',
    JETSTREAM_10071: 'stream.go, jetstream_cluster.go: the last message of the subject, which it names, is another one',
    JETSTREAM_10164: 'jetstream_cluster.go, jetstream_batching.go: before the message is proposed',
  },
  /** 3.10 to 4.3. */
  rabbitmq: {
    AMQP_403: 'rabbit_channel.erl, check_write_permitted and check_read_permitted: before a queue is asked',
    UNROUTABLE: 'rabbit_channel.erl, process_routing_mandatory: no queue was found for the message',
  },
} as const satisfies { readonly [system: string]: { readonly [code: string]: string } };

/** The error to throw if `system` answered with an error. */
export const refusal = (system: keyof typeof definiteCodes, code: string, message = code): Refused =>
  new Refused(code, Object.hasOwn(definiteCodes[system], code), message);
