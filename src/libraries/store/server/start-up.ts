/** Opens the member of a folder. Whether it resumes, founds, joins or replaces itself follows from the folder and from the others. */
import { LightconeError } from '../../../base/core/index.ts';
import {
  askPeer,
  endSuspension,
  type Founding,
  holdsMember,
  isUnusableFolder,
  Member,
  type MemberBootstrap,
  MemberFolder,
  type MemberOptions,
  type PeerAnswer,
  readFounding,
  readIdentity,
  readSuspension,
  rememberAbandoned,
  suspensionError,
  ticketOf,
  unusableFolder,
  writeFounding,
  writeSuspension,
} from '../member/index.ts';
import type { Answer } from '../state/index.ts';
import { addressOf, findFreePorts } from './addresses.ts';
import { listenUrlOf, type NewCluster, type ServerConfig } from './config.ts';
import { joinCluster } from './join.ts';
import type { StoreMachine } from './machine.ts';
import { Newcomer, type NewcomerOptions } from './newcomer.ts';
import { digestOf, restoreBackup } from './restore.ts';
import { StoppedFolder } from './stopped-folder.ts';

const RESUME: MemberBootstrap = { clusterId: 0n, id: 0, members: [], join: false };
const OLD_ADDRESS_MS = 1000;

export interface StartUp extends NewcomerOptions {
  readonly machine: StoreMachine;
  /** The members through which an empty folder joins, whatever the configuration says. */
  readonly rejoinAt: readonly string[] | undefined;
}

export async function withNewcomer<T>(options: NewcomerOptions, work: (newcomer: Newcomer) => Promise<T>): Promise<T> {
  const newcomer = await Newcomer.listen(options);
  try {
    return await work(newcomer);
  } finally {
    newcomer.close();
  }
}

async function found({ config, machine, log }: StartUp, { clusterId, members, restore }: NewCluster): Promise<MemberBootstrap> {
  if (restore) await restoreBackup(restore.file, machine, restore.revision, log);
  return { clusterId: BigInt(clusterId), id: members.find(({ peerUrl }) => peerUrl === config.peerUrl)?.id ?? 0, members, join: false };
}

async function foundTogether(start: StartUp, folder: MemberFolder, founding: Founding, file: string | undefined): Promise<MemberBootstrap> {
  const members = founding.peerUrls.map((peerUrl, at) => ({ id: at + 1, name: `n${at + 1}`, peerUrl, clientUrls: [], learner: false }));
  const restore = file === undefined ? undefined : { file, revision: Number(founding.revision) };
  const bootstrap = await found(start, { clusterId: `0x${founding.clusterId}`, members, restore });
  if (file !== undefined && (await digestOf(file)) !== founding.backup)
    throw new LightconeError('LC_FILE', `${file} has changed since the peers compared it: start again`, { path: file });
  await writeFounding(folder, founding);
  start.log(`founds store ${founding.clusterId} as member ${bootstrap.id} of ${members.length}`);
  return bootstrap;
}

/** What an empty folder becomes. */
async function bootstrapOf(start: StartUp, folder: MemberFolder): Promise<MemberBootstrap> {
  const { config, tls, log, rejoinAt } = start;
  const { origin } = config;
  const joined = (bootstrap: MemberBootstrap, backup: string | undefined): MemberBootstrap => {
    if (backup !== undefined) log(`does not restore ${backup}, because its store is running`);
    return bootstrap;
  };
  if ('peers' in origin) {
    const ticket = await ticketOf(folder);
    return await withNewcomer(start, async (newcomer) => {
      // Others may have joined a machine whose list names only itself.
      const oldPeers = origin.peers.length > 1 ? undefined : (rejoinAt ?? (await newcomer.listenForOldPeers()));
      const outcome = await (oldPeers ? newcomer.rejoin(oldPeers) : newcomer.foundOrJoin(origin.peers, ticket, origin.restore));
      return 'tickets' in outcome ? await foundTogether(start, folder, outcome, origin.restore) : joined(outcome, origin.restore);
    });
  }
  if (rejoinAt !== undefined) return await withNewcomer(start, (newcomer) => newcomer.rejoin(rejoinAt));
  if ('join' in origin) {
    // Joining replaces an earlier member at this address, which must not be one that still runs.
    const { host, port } = addressOf(listenUrlOf(config, 'peer'));
    await findFreePorts(host, [port]);
    return await joinCluster(origin.join, config.peerUrl, tls, log);
  }
  if (!origin.found.listensFirst) return await found(start, origin.found);
  return await withNewcomer(start, async (newcomer) => {
    const oldPeers = await newcomer.listenForOldPeers();
    return oldPeers ? joined(await newcomer.rejoin(oldPeers), origin.found.restore?.file) : await found(start, origin.found);
  });
}

/** A copy at a new address must not take the place of a member that still runs at the old one. */
async function checkMoved({ config: { dir }, tls }: StartUp, folder: MemberFolder, movedFrom: string | undefined): Promise<void> {
  if (movedFrom === undefined) return;
  const { clusterId, id } = await readIdentity(folder.files, dir);
  const answer = await askPeer(movedFrom, tls, OLD_ADDRESS_MS);
  if (answer.type === 'member' && answer.id === id && answer.clusterId === clusterId.toString(16))
    throw new LightconeError('LC_USAGE', `${dir} is a copy of the member that runs at ${movedFrom}: to move it, stop that one first`);
}

/** A store that has stopped for another store stays down, unless the operator has given up that other store. */
async function checkSuspended({ config: { dir, abandoned = [] }, log }: StartUp, folder: MemberFolder): Promise<void> {
  const storeId = (await readIdentity(folder.files, dir)).clusterId.toString(16);
  const suspension = await readSuspension(folder);
  if (abandoned.includes(storeId)) {
    const advice = 'start with the --peers of the store that goes on, or move this folder aside';
    throw unusableFolder(dir, `${dir} holds store ${storeId}, which --abandon gives up; ${advice}`, { suspension });
  }
  if (suspension === undefined) return;
  if (!abandoned.includes(suspension.by.id)) throw suspensionError(dir, storeId, suspension);
  await endSuspension(folder);
  log(`resumes store ${storeId}, because --abandon gives up store ${suspension.by.id}`);
}

/** Resuming at once could revive a store that a restore has replaced, or hide that the restore has not happened. */
async function checkRestored(start: StartUp, folder: MemberFolder): Promise<void> {
  const { origin, dir, mayPredateRestore } = start.config;
  if (!mayPredateRestore || !('peers' in origin)) return;
  const stopped = await StoppedFolder.read(folder, start.config);
  const own = (): PeerAnswer => stopped.answer('holds a store that was not restored from its --restore');
  const decision = await withNewcomer(start, (newcomer) =>
    newcomer.askUntil(origin.peers, own, (answers) => stopped.decideOnRestore(answers)),
  );
  if (decision.action === 'suspend') {
    await writeSuspension(folder, decision.suspension);
    throw suspensionError(dir, stopped.store.id, decision.suspension);
  }
  start.log(`does not restore ${origin.restore}, because the store of its folder is running`);
}

const neighboursOf = ({ origin, peerUrl, siblingUrls = [] }: ServerConfig): readonly string[] =>
  'peers' in origin ? origin.peers.filter((url) => url !== peerUrl) : siblingUrls;

export async function openMember(
  start: StartUp,
  events: Pick<MemberOptions<Answer>, 'onLeader' | 'onRemoved' | 'onFailure'>,
): Promise<Member<Answer>> {
  const { config, machine, tls, log } = start;
  const { dir, name, peerUrl, clientUrl, electionTimeoutMs, movedFrom, snapshotAfterBytes, segmentBytes } = config;
  const folder = await MemberFolder.take(dir);
  try {
    const resumes = await holdsMember(folder, 'peers' in config.origin);
    if (resumes) await checkSuspended(start, folder);
    if (resumes) await checkRestored(start, folder);
    if (resumes) await checkMoved(start, folder, movedFrom);
    const bootstrap = resumes
      ? RESUME
      : await bootstrapOf(start, folder).catch((error: Error) => {
          // A damaged backup says nothing about the folder.
          throw isUnusableFolder(error) ? new LightconeError('LC_FILE', error.message, {}, error) : error;
        });
    return await Member.open({
      ...events,
      dir,
      folder,
      name,
      peerUrl,
      listenUrl: listenUrlOf(config, 'peer'),
      clientUrls: [clientUrl],
      bootstrap,
      founding: await readFounding(folder),
      neighbourUrls: neighboursOf(config),
      abandoned: await rememberAbandoned(folder, config.abandoned ?? []),
      hasMoved: movedFrom !== undefined,
      checkMove: 'peers' in config.origin ? (fromUrl) => checkMoved(start, folder, fromUrl) : undefined,
      electionTimeoutMs,
      snapshotAfterBytes,
      segmentBytes,
      machine,
      tls,
      log,
    });
  } catch (error) {
    folder.release();
    throw error;
  }
}
