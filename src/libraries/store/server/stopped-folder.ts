/** Decides from the answers of the other machines what becomes of a folder whose member does not run. */
import {
  adviseOnConflict,
  bareProfile,
  descendsFrom,
  findSuspension,
  includesAddress,
  isUnusableFolder,
  type MemberAnswer,
  type MemberFolder,
  mayReplace,
  noAnswer,
  type PeerAnswer,
  profileOf,
  readAbandoned,
  readStoreId,
  replayFolder,
  type StoreProfile,
  type Suspension,
  UNKNOWN_ANCESTRY,
} from '../member/index.ts';
import { type Answers, describeAnswers, findWorking } from './answers.ts';
import type { ServerConfig } from './config.ts';
import { StoreMachine } from './machine.ts';

type Resume = { readonly action: 'resume' };
type Suspend = { readonly action: 'suspend'; readonly suspension: Suspension };
type Replace = { readonly action: 'replace'; readonly working: MemberAnswer };

/** The methods that decide return a string, the reason for waiting, while they cannot. */
export class StoppedFolder {
  /** Its id is empty if damage has erased it. */
  readonly store: StoreProfile;
  readonly #peerUrl: string;
  readonly #hasStandingRestore: boolean;
  /** The store for which this store has stopped, if it answered in the last round. */
  #rival: StoreProfile | undefined;

  /** Reads the whole log, because entries beyond the stored commit index may have been acknowledged. */
  static async read(folder: MemberFolder, config: ServerConfig): Promise<StoppedFolder> {
    const machine = new StoreMachine();
    const ancestry = await replayFolder(folder.dir, machine).then(
      () => machine.ancestry([]),
      (error) => {
        if (!isUnusableFolder(error)) throw error;
        return UNKNOWN_ANCESTRY;
      },
    );
    const id = (await readStoreId(folder)) ?? '';
    const given = config.abandoned ?? [];
    // Giving up this store revokes what was given up for it.
    const abandoned = given.includes(id) ? given : [...(await readAbandoned(folder)), ...given];
    return new StoppedFolder({ ...bareProfile(id, [config.peerUrl]), ...ancestry, abandoned }, config);
  }

  constructor(store: StoreProfile, { peerUrl, hasStandingRestore = false }: Pick<ServerConfig, 'peerUrl' | 'hasStandingRestore'>) {
    this.store = store;
    this.#peerUrl = peerUrl;
    this.#hasStandingRestore = hasStandingRestore;
  }

  get isAbandoned(): boolean {
    return this.store.abandoned.includes(this.store.id);
  }

  /** What this machine tells those that ask. */
  answer(reason: string, suspension?: Suspension): PeerAnswer {
    if (this.isAbandoned || this.store.id === '') return noAnswer(reason);
    const stoppedFor = suspension?.reason === 'successor' ? suspension.by : (this.#rival ?? null);
    return { ...noAnswer(reason), folder: { peerUrl: this.#peerUrl, store: this.store, stoppedFor } };
  }

  /** For a folder that is damaged, outdated, removed, abandoned or suspended. */
  decideOnReplacement(answers: Answers, suspension: Suspension | undefined): Resume | Replace | string {
    const { store } = this;
    this.#rival = answers.map(([, answer]) => profileOf(answer)).find((other) => other !== undefined && other.id === suspension?.by.id);
    if (suspension !== undefined && this.#isOver(suspension, answers)) return { action: 'resume' };
    const working = findWorking(answers, this.store.abandoned)?.[1];
    const isOwn = working?.clusterId === store.id;
    if (working !== undefined && (isOwn ? suspension === undefined || store.isBlank : this.#mayGiveWayTo(working)))
      return { action: 'replace', working };
    const found = describeAnswers(answers);
    const otherId = isOwn || working === undefined ? suspension?.by.id : working.clusterId;
    if (otherId === undefined || this.isAbandoned) return `keeps its folder until the others have a majority: ${found}`;
    if (store.id === '') return `keeps its folder, which no longer tells its store: ${found}; to join store ${otherId}, move it aside`;
    return `keeps its folder of store ${store.id}, and does not serve: ${found}; ${adviseOnConflict(store.id, otherId)}`;
  }

  /** For an intact folder that was not begun with the backup that the command names. */
  decideOnRestore(answers: Answers): Resume | Suspend | string {
    for (const [, answer] of answers) {
      const suspension = findSuspension(this.store, answer);
      // The folder's other members are not known here, so their number decides nothing.
      if (suspension !== undefined && suspension.reason !== 'outnumbered') return { action: 'suspend', suspension };
    }
    const running = findWorking(answers, this.store.abandoned)?.[1].clusterId;
    if (running === this.store.id) return { action: 'resume' };
    const found = `holds a store already, and waits until the others have a majority: ${describeAnswers(answers)}`;
    const alternative =
      running === undefined ? 'to restore, give every machine a new folder' : `to join store ${running}, add --abandon ${this.store.id}`;
    return `${found}; to start that store, leave out --restore; ${alternative}`;
  }

  #mayGiveWayTo(working: MemberAnswer): boolean {
    if (this.isAbandoned) return true;
    return this.#hasStandingRestore ? this.store.isBlank : mayReplace(this.store, profileOf(working));
  }

  #isOver({ reason, by }: Suspension, answers: Answers): boolean {
    if (this.isAbandoned || this.#rival !== undefined) return false;
    const stores = answers.map(([url, answer]) => ({ url, id: '', ...profileOf(answer) }));
    if (stores.some(({ id, abandoned }) => id === this.store.id && abandoned?.includes(by.id))) return true;
    if (reason === 'successor' || reason === 'abandoned') return false;
    // A silent machine may still run the other store, so each of its addresses must show this store or an ancestor.
    const reclaimed = stores.filter(({ id }) => id === this.store.id || descendsFrom(this.store, id)).map(({ url }) => url);
    return by.memberUrls.every((url) => includesAddress([this.#peerUrl, ...reclaimed], url));
  }
}
