/** Checks the options of a member, and describes the errors of its folder. */
import { LightconeError } from '../../../base/core/index.ts';
import { isDiskFull } from '../../real-time-host/index.ts';
import type { MemberOptions } from './contract.ts';
import { type PeerAddress, parsePeerUrl } from './roster.ts';

const usage = (problem: string): LightconeError => new LightconeError('LC_USAGE', problem);

export function addressOf(url: string): PeerAddress {
  const address = parsePeerUrl(url);
  if (address === null)
    throw usage(`the peer URL ${JSON.stringify(url.replace(/\/\/.*@/, '//'))} is invalid: write it like http://127.0.0.1:2380`);
  return address;
}

/** Returns the address to listen on. */
export function checkOptions({ peerUrl, listenUrl, electionTimeoutMs = 1000, requestTimeoutMs = 1 }: MemberOptions<unknown>): PeerAddress {
  if (!(electionTimeoutMs >= 10 && electionTimeoutMs <= 60_000))
    throw usage(`the election timeout is ${electionTimeoutMs} ms: use 10 to 60000`);
  if (!(requestTimeoutMs > 0)) throw usage(`the request timeout is ${requestTimeoutMs} ms: use a positive number`);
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

/** No message advises deleting a folder: nothing here knows that another member has its data. */
export const KEEP_FOLDER =
  'keep this folder, which may be the only good copy: if the others have a majority, move it aside and start with --peers or --join';

/** For a folder with which its member can never run again. */
export const unusableFolder = (path: string, text: string, data: object = {}): LightconeError =>
  new LightconeError('LC_FILE', text, { ...data, path, unusable: true });

/** True also for damage at an offset. An error of the disk, a lock or a later format may pass. */
export const isUnusableFolder = (error: unknown): error is LightconeError =>
  error instanceof LightconeError && error.code === 'LC_FILE' && (error.data.unusable === true || error.data.offset !== undefined);

/** Gives an error of the file system a code and a sentence. */
export function describeDiskError(error: unknown, dir: string): Error {
  const { syscall, code, path = dir } = error as NodeJS.ErrnoException;
  if (syscall === undefined) return error as Error;
  if (isDiskFull(error)) return new LightconeError('LC_DISK_FULL', `the disk of ${dir} is full: free some space`, { path: dir }, error);
  return new LightconeError('LC_FILE', `${syscall} failed with ${code} on ${path}: check the disk and the permissions`, { path }, error);
}
