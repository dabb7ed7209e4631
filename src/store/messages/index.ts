/** etcd's API as data: its messages, calls and errors. */
export * from './cluster.ts';
export * from './errors.ts';
export * from './field.ts';
export * from './kv.ts';
export * from './lease.ts';
export * from './methods.ts';
export * from './watch.ts';
