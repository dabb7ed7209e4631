/** Replays the HAR file of `--har` on the services of a definition, and chooses the logins with which most of its requests succeed. */
import { envFilesAround, PlaceholderValues, type PrepareContext } from '../../definition/index.ts';
import {
  type ForeignHar,
  fillEnvValues,
  hideEnvValues,
  type LocalSettings,
  NewNames,
  RecordedProgram,
  type Recording,
  Roles,
  readForeignHar,
  variablesOfAccount,
} from '../../recording/index.ts';
import type { SeededAccount } from '../api/source/source.ts';
import type { Fields } from './draft.ts';

export interface ReplayedRequest {
  readonly name: string;
  /** Its method and path. */
  readonly request: string;
  /** Null if it has succeeded. */
  readonly failure: string | null;
}

export interface HarReplay {
  /** As it is to be written. */
  readonly recording: Recording;
  readonly requests: readonly ReplayedRequest[];
  readonly notes: readonly string[];
  /** Why the requests have no login although they need one, as a sentence. */
  readonly missingLogin?: string;
}

type Failures = { readonly [name: string]: string };
/** Starts the services anew, and runs `work`. Null if the run has ended before that. */
export type RunWork = (work: (context: PrepareContext<unknown>) => Promise<Failures>) => Promise<Failures | null>;

const USUAL_PORT = 3000;
/** Each costs a start of the services. */
const MOST_SEEDS = 4;
/** For the background work of a request. */
const SETTLE_MS = { real: 100, simulated: 5500 };
const DENIED = /status 40[13]|redirect to the login|unauth/i;

const sleep = (ms: number): Promise<unknown> => new Promise((resolve) => setTimeout(resolve, ms));

export const countReplayed = (replay: HarReplay | undefined): number =>
  replay?.requests.filter(({ failure }) => failure === null).length ?? 0;

export class HarTrial {
  readonly path: string;
  readonly #har: ForeignHar;
  readonly #values: PlaceholderValues;
  /** For each missing account, what may take its place. Null stands for its variables. */
  readonly #candidates: readonly (readonly (SeededAccount | null)[])[];

  /** Throws LC_FILE. */
  constructor(path: string, folders: readonly string[], seeded: readonly SeededAccount[]) {
    this.path = path;
    this.#values = new PlaceholderValues([...folders, '.'].flatMap(envFilesAround));
    this.#har = readForeignHar(path, this.#values.privateValues().values());
    this.#candidates = this.#har.missingAccounts.map((missing, n) =>
      this.#values.lookUp(variablesOfAccount(n).login).length === 0
        ? this.#har.candidatesFor(missing, seeded).slice(0, MOST_SEEDS)
        : [null],
    );
  }

  #firstSettings(fields: Fields): LocalSettings {
    const { port } = Object(Object.values(Object(fields.services))[0] ?? fields) as Fields;
    const accounts: (SeededAccount | null)[] = [];
    for (const candidates of this.#candidates) accounts.push(candidates.find((each) => !accounts.includes(each)) ?? null);
    return { origin: `http://localhost:${typeof port === 'number' ? port : USUAL_PORT}`, accounts };
  }

  #programOf(recording: Recording): RecordedProgram {
    return new RecordedProgram(fillEnvValues(recording, this.#values.lookUp), { takenNames: [], isSkipped: () => false });
  }

  #describeAccounts({ accounts }: LocalSettings): readonly string[] {
    return accounts.map((account, n) => {
      const { login, password } = variablesOfAccount(n);
      const what = `The recording logs in with ${n === 0 ? 'an' : 'another'} account that it does not register`;
      return account === null
        ? `${what}, so it reads that login from ${login} and ${password}. Set them to an account that your seeds make.`
        : `${what}, so it uses the project's account ${account.login}.`;
    });
  }

  /** What can be written without a trial. */
  untried(fields: Fields, settings = this.#firstSettings(fields)): HarReplay {
    const hidden = hideEnvValues(this.#har.recordingFor(settings), this.#values.privateValues());
    const [roles, names] = [new Roles(), new NewNames()];
    const recording = {
      ...hidden,
      entries: hidden.entries.map((entry) => ({ ...entry, name: roles.add(entry, entry.name ?? names.of(entry)).name })),
    };
    const requests = this.#programOf(recording).operations.map(({ name, request }) => ({ name, request, failure: 'not run' }));
    return { recording, requests, notes: [...this.#har.notes, ...this.#describeAccounts(settings)] };
  }

  /** With `alternates`, each write goes to the next instance. Null if the run has ended early. */
  async replay(given: HarReplay, run: RunWork, usesRealTime: boolean, alternates = false): Promise<HarReplay | null> {
    const program = this.#programOf(given.recording);
    const failures = await run(({ url, urls, mail }) => {
      const instances = (alternates && Object.values(urls)[0]) || [url];
      const settle = (): Promise<unknown> => {
        context.url = instances[(instances.indexOf(context.url) + 1) % instances.length] ?? url;
        return sleep(SETTLE_MS[usesRealTime ? 'real' : 'simulated']);
      };
      const context = { url, mail, sleep, settle };
      return program.replayTo({ before: null, without: [] }, {}, context);
    });
    const reasonOf = (name: string): string | null => failures?.[name]?.replace(/^.*?: it got /s, '') ?? null;
    return failures && { ...given, requests: given.requests.map((request) => ({ ...request, failure: reasonOf(request.name) })) };
  }

  /** Replays it once, and again with other accounts or another scheme of Authorization while requests are denied. */
  async findBest(fields: Fields, run: RunWork, usesRealTime: boolean): Promise<HarReplay | null> {
    let settings = this.#firstSettings(fields);
    const first = await this.replay(this.untried(fields, settings), run, usesRealTime);
    if (first === null) return null;
    let best = first;
    const tryOther = async (change: Partial<LocalSettings>, winsTie = false): Promise<void> => {
      const other = await this.replay(this.untried(fields, { ...settings, ...change }), run, usesRealTime);
      if (other !== null && countReplayed(other) + Number(winsTie) > countReplayed(best))
        [best, settings] = [other, { ...settings, ...change }];
    };
    const fails = (index: number): boolean =>
      best.requests.some(({ name, failure }) => failure !== null && name === best.recording.entries[index]?.name);
    const { missingAccounts, schemes } = this.#har;
    for (const [n, { index }] of missingAccounts.entries()) {
      for (const account of this.#candidates[n]?.filter((each) => !settings.accounts.includes(each)) ?? [])
        if (fails(index)) await tryOther({ accounts: settings.accounts.with(n, account) });
      if (fails(index) && settings.accounts[n] !== null) await tryOther({ accounts: settings.accounts.with(n, null) }, true);
    }
    for (const scheme of missingAccounts.some(({ index }) => fails(index)) ? [] : schemes.slice(1))
      if (settings.scheme === undefined && best.requests.some(({ failure }) => DENIED.test(failure ?? ''))) await tryOther({ scheme });
    const denied = best.requests.filter(({ failure }) => DENIED.test(failure ?? ''));
    const login = best.requests.find(({ name }) =>
      missingAccounts.some(({ index }) => fails(index) && name === best.recording.entries[index]?.name),
    );
    const failed = login ?? (denied.length >= countReplayed(best) ? denied[0] : undefined);
    return failed === undefined ? best : { ...best, missingLogin: `The recorded ${failed.request} was refused.` };
  }
}
