/** How the commands of `lightcone recover` reach their servers. */
import { resolve } from 'node:path';
import type { ClusterOptions } from '../../production/recover/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { parseTime } from '../shell/duration.ts';
import { fileText } from '../shell/file-text.ts';
import { tlsSettings } from '../shell/tls-options.ts';
import type { Io } from '../shell/verb.ts';

export const TIMEOUT_MS = 5000;

export function clusterOptions(args: Arguments, io: Io): ClusterOptions {
  const timeout = args.text('timeout');
  const tlsNames = ['ca', 'cert', 'key'].filter((name) => args.has(`tls-${name}`));
  return {
    environment: io.environment,
    tls: tlsSettings(args),
    textOf: fileText,
    timeoutMs: timeout === undefined ? TIMEOUT_MS : parseTime('timeout', timeout),
    hasCopy: args.has('have-copy'),
    isSameCluster: args.has('same-cluster'),
    acceptedRestart: args.text('accept-restart'),
    hasManualRoles: args.has('manual-roles'),
    isAcknowledged: args.has('acknowledged'),
    tlsFiles: Object.fromEntries(tlsNames.map((name) => [name, resolve(args.text(`tls-${name}`) as string)])),
    sentinelPassword: io.environment.REDIS_SENTINEL_PASSWORD,
  };
}

/** An address may have a password after its user, or as a parameter. */
export const withoutPassword = (address: string): string =>
  address
    .replace(/^([a-z+-]+:\/\/[^:@/]*):.*@/s, '$1@')
    .replace('://@', '://')
    .replace(/(?<=[?&])\w*password=[^&]*&?/gi, '')
    .replace(/[?&]$/, '');

/** The key under which the journal has the addresses without their passwords, by node. */
export const ADDRESSES = 'addresses';
