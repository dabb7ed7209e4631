/**
 * Keeps one member running. A folder that cannot run is replaced by a new member, but only while a majority works without it, and
 * only if that is its own store or a store that may replace it. The folder is renamed, never deleted.
 */
import { systemFiles } from '../../real-time-host/index.ts';
import { endSuspension, isUnusableFolder, MemberFolder, type PeerAnswer, reservePath, suspensionOf } from '../member/index.ts';
import { readTls, type ServerConfig } from './config.ts';
import { withNewcomer } from './start-up.ts';
import { StoppedFolder } from './stopped-folder.ts';
import { StoreServer } from './store-server.ts';

export interface ServiceEvents {
  log(line: string): void;
  /** The server listens for clients, or (undefined) has closed. */
  serving(server: StoreServer | undefined): void;
  /** The member votes, and has served a linearizable read. */
  ready(): void;
}

/** Returns why the server has failed, or undefined if it was stopped or removed from its cluster. */
async function serve(
  config: ServerConfig,
  events: ServiceEvents,
  signal: AbortSignal,
  rejoinAt?: readonly string[],
): Promise<Error | undefined> {
  let end = (_error?: Error): void => {};
  const ended = new Promise<Error | undefined>((resolve) => {
    end = resolve;
  });
  const stop = (): void => end();
  signal.addEventListener('abort', stop);
  try {
    const server = await StoreServer.start(config, { log: events.log, stopped: end }, { signal, rejoinAt });
    events.serving(server);
    void server.ready().then((isReady) => isReady && events.ready());
    const error = await ended;
    await server.close();
    events.serving(undefined);
    return error;
  } catch (error) {
    return error as Error;
  } finally {
    signal.removeEventListener('abort', stop);
  }
}

const listedPeers = ({ origin }: ServerConfig): readonly string[] | undefined =>
  'peers' in origin && origin.peers.length > 1 ? origin.peers : undefined;

/** The machines whose majority may replace this member. */
function judgesOf(config: ServerConfig, error: Error | undefined): readonly string[] | undefined {
  if (error !== undefined && !isUnusableFolder(error)) return undefined;
  return listedPeers(config) ?? suspensionOf(error)?.by.memberUrls;
}

/** Waits until the folder can be set aside or resumed. */
async function settleFolder(
  config: ServerConfig,
  judges: readonly string[],
  error: Error | undefined,
  { log }: ServiceEvents,
  signal: AbortSignal,
): Promise<'start-again' | 'stay-down'> {
  const folder = await MemberFolder.take(config.dir);
  try {
    const stopped = await StoppedFolder.read(folder, config);
    // Without `--peers`, nothing says that this machine belongs with the other store.
    if (listedPeers(config) === undefined && !stopped.store.isBlank && !stopped.isAbandoned) return 'stay-down';
    if (error !== undefined) log(error.message.split('; ')[0] as string);
    const suspension = suspensionOf(error);
    const own = (): PeerAnswer =>
      stopped.answer(suspension ? `holds the stopped store ${stopped.store.id}` : 'has a folder that cannot be used', suspension);
    const decision = await withNewcomer({ config, tls: config.tls && readTls(config.tls), signal, log }, (newcomer) =>
      newcomer.askUntil(judges, own, (answers) => stopped.decideOnReplacement(answers, suspension)),
    );
    if (decision.action === 'resume') {
      await endSuspension(folder);
      log(`resumes store ${stopped.store.id}, because store ${suspension?.by.id} is gone or abandoned`);
      return 'start-again';
    }
    const { clusterId, members } = decision.working;
    // The member was removed on purpose, if no other member has taken its address since.
    if (error === undefined && !members.some(({ peerUrl }) => peerUrl === config.peerUrl)) return 'stay-down';
    const path = await folder.setAside();
    log(`moved its folder to ${path}, and joins as a new member`);
    if (clusterId !== stopped.store.id && !stopped.store.isBlank)
      log(`${path} may have writes that store ${clusterId} lacks: \`config backup FILE --dir\` saves them`);
    await systemFiles.remove(reservePath(path));
    return 'start-again';
  } finally {
    folder.release();
  }
}

/** Resolves when `signal` has stopped the member, or when it was removed from its cluster. Rejects if it fails. */
export async function runMember(config: ServerConfig, events: ServiceEvents, signal: AbortSignal): Promise<'stopped' | 'removed'> {
  try {
    for (let judges: readonly string[] | undefined; !signal.aborted; ) {
      const error = await serve(config, events, signal, judges);
      if (signal.aborted) break;
      judges = judgesOf(config, error);
      if (judges !== undefined && (await settleFolder(config, judges, error, events, signal)) === 'start-again') continue;
      if (error !== undefined) throw error;
      return 'removed';
    }
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  return 'stopped';
}
