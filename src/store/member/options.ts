/** Checks the options of a member, and takes its folder. */
import { join } from 'node:path';
import { LightconeError } from '../../core/index.ts';
import { FileLock } from '../../file-lock/index.ts';
import { isDiskFull } from '../../host/index.ts';
import type { MemberOptions } from './contract.ts';
import { type PeerAddress, parsePeerUrl } from './roster.ts';

const usage = (problem: string): LightconeError => new LightconeError('LC_USAGE', problem);

function addressOf(url: string): PeerAddress {
  const address = parsePeerUrl(url);
  if (address === null)
    throw usage(`the peer URL ${JSON.stringify(url.replace(/\/\/.*@/, '//'))} is invalid: write it like http://127.0.0.1:2380`);
  return address;
}

/** Returns the address to listen on. */
export function checkOptions({ peerUrl, listenUrl, electionTimeoutMs = 1000, requestTimeoutMs = 1 }: MemberOptions<unknown>): PeerAddress {
  if (!(electionTimeoutMs >= 10 && electionTimeoutMs <= 60_000))
    throw usage(`the election time-out is ${electionTimeoutMs} ms: use 10 to 60000`);
  if (!(requestTimeoutMs > 0)) throw usage(`the request time-out is ${requestTimeoutMs} ms: use a positive number`);
  return addressOf(listenUrl ?? peerUrl);
}

export function checkBootstrap({ clusterId, id, members, join: joins }: MemberOptions<unknown>['bootstrap']): void {
  if (clusterId < 0n || clusterId >= 2n ** 64n) throw usage(`the cluster id is ${clusterId}: use an unsigned 64-bit integer`);
  const ids = members.map((member) => member.id);
  if (ids.some((other, i) => !Number.isInteger(other) || other < 1 || other >= 2 ** 31 || ids.indexOf(other) !== i))
    throw usage(`the member ids are ${ids.join(', ')}: use different integers from 1 to 2^31-1`);
  if (!ids.includes(id)) throw usage(`member ${id} is not among the members ${ids.join(', ')}: add it to them`);
  if (!joins && members.every(({ learner }) => learner)) throw usage('all founding members are learners: at least one must vote');
  const addresses = members.map(({ peerUrl }) => addressOf(peerUrl));
  const urls = members.map(({ peerUrl }) => peerUrl).join(', ');
  if (
    members.length > 1 &&
    (addresses.some(({ port }) => port === 0) || new Set(addresses.map(({ host, port }) => `${host} ${port}`)).size < ids.length)
  )
    throw usage(`the peer URLs are ${urls}: give each member its own, with a port other than 0`);
}

export async function lockFolder(dir: string): Promise<FileLock> {
  try {
    return await FileLock.acquire(join(dir, 'member'), { inBackground: true });
  } catch (error) {
    if (!(error instanceof LightconeError)) throw error;
    const { pid } = error.data;
    throw new LightconeError('LC_FILE', `${dir} is in use by process ${pid}: stop it, or choose another folder`, { path: dir, pid });
  }
}

/** Gives an error of the file system a code and a sentence. */
export function describeDiskError(error: unknown, dir: string): Error {
  const { syscall, code, path = dir } = error as NodeJS.ErrnoException;
  if (syscall === undefined) return error as Error;
  if (isDiskFull(error)) return new LightconeError('LC_DISK_FULL', `the disk of ${dir} is full: free some space`, { path: dir }, error);
  return new LightconeError('LC_FILE', `${syscall} failed with ${code} on ${path}: check the disk and the permissions`, { path }, error);
}
