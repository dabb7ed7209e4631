/**
 * Turns the HAR file of another program into a recording for the local service.
 *
 * 1. It selects the service's requests, and adds what the export lacks.
 * 2. It plans their replay, and drops the requests and the parts of answers that the plan does not use.
 * 3. It replaces the secrets. What is left to choose, the address and the logins, may take a trial.
 */
import { fileError } from '../../../base/node/input-file.ts';
import type { Entry, Header, Recording } from '../entry.ts';
import { readHar } from '../har.ts';
import { isReading } from '../names.ts';
import { changeTexts } from '../placeholders.ts';
import { refusalOf } from '../refusals.ts';
import type { Origin } from '../replay/origins.ts';
import { reduceEntries } from '../saving/reduce-entries.ts';
import { type Account, findMissingAccounts, type MissingAccount, withAccounts } from './accounts.ts';
import { USUAL_SCHEME, withAssumedMail, withAuthorization, withFirstCookies } from './missing-parts.ts';
import { isLocal, selectOwnRequests } from './own-requests.ts';
import { Replacer } from './replacer.ts';
import { findSecrets } from './secrets.ts';
import { sentValuesOf } from './sent-values.ts';
import { StandIns } from './stand-ins.ts';

export interface LocalSettings {
  /** Such as `http://localhost:3000`. A recording that was made on localhost keeps its own. */
  readonly origin: string;
  /** For each missing account. Null: its variables. */
  readonly accounts: readonly (Account | null)[];
  /** One of `schemes`. */
  readonly scheme?: string | undefined;
}

export interface ForeignHar {
  /** What was left out or replaced, as sentences for the user. */
  readonly notes: readonly string[];
  readonly missingAccounts: readonly MissingAccount[];
  /** What may stand before the token in an Authorization header that had to be added, the likeliest first. Otherwise empty. */
  readonly schemes: readonly string[];
  /** Those of `accounts` that may take the place of a missing account, the likeliest first. */
  candidatesFor(missing: MissingAccount, accounts: readonly Account[]): readonly Account[];
  recordingFor(settings: LocalSettings): Recording;
}

/** Stands for the service until its address is known. */
const SOME_ORIGIN = 'http://lightcone.invalid';

const PERSON = /user|member|author|owner|assign|customer|contact|people|person|patient|employee|account|client/i;
const PLAIN_LABEL = /^[\p{L} _./+-]{1,40}\d{0,3}$/u;

/** The local service has other rows, so an item is found by its label. The name of a person is not kept for that. */
const isPublicLabel = (label: string, { siblings, place }: Origin, { request }: Entry): boolean =>
  siblings.length > 1 && PLAIN_LABEL.test(label) && !PERSON.test(request.path + place.path);

/** `envValues` are those of the project's env files. They stay, for the caller to replace by placeholders. Throws LC_FILE. */
export function readForeignHar(path: string, envValues: Iterable<string> = []): ForeignHar {
  // A placeholder of the input must not read a variable of this machine.
  const { entries: all } = changeTexts(readHar(path), (text) => text.replaceAll('{{env:', '{{ env:'));
  const { entries: own, origins, notes } = selectOwnRequests(all);
  if (!own.some(({ request, response }) => !isReading(request) && refusalOf(request, response) === null))
    throw fileError(path, 'has no successful API call that writes: record while you use the application');
  const authorized = withAuthorization(own);
  const reduced = reduceEntries(withAssumedMail(withFirstCookies(authorized ?? own)), isPublicLabel).map(({ entry, response }) => ({
    ...entry,
    response,
  }));
  const fixed = new Map([
    ...origins.map((origin): Header => [origin, isLocal(origin) ? origin : SOME_ORIGIN]),
    ...[...envValues].map((value): Header => [value, value]),
  ]);
  const standIns = new StandIns(findSecrets(all, reduced), fixed);
  const stripped = reduced.map((entry) => standIns.strip(entry));
  const missingAccounts = findMissingAccounts(stripped);
  return {
    notes,
    missingAccounts,
    schemes: authorized === null ? [] : [USUAL_SCHEME, 'Token ', '', 'JWT '],
    candidatesFor(missing, accounts) {
      const recorded = sentValuesOf((reduced[missing.index] as Entry).request).map(({ value }) => value);
      const rank = ({ login }: Account): number =>
        recorded.includes(login) ? 0 : login.includes('@') === missing.login.includes('@') ? 1 : 2;
      const isFromEnv = fixed.has(missing.login) && fixed.has(missing.password);
      return [...(isFromEnv ? [missing] : []), ...accounts.toSorted((a, b) => rank(a) - rank(b))];
    },
    recordingFor({ accounts, scheme = USUAL_SCHEME, ...settings }) {
      const origin = origins.slice(0, 1).find(isLocal) ?? settings.origin;
      const readdress = new Replacer([SOME_ORIGIN], () => origin);
      const withScheme = ([name, value]: Header): Header => [name, name === 'authorization' ? value.replace(USUAL_SCHEME, scheme) : value];
      const entries = stripped.map(
        ({ request, ...entry }): Entry => ({
          ...entry,
          request: { ...request, origin, headers: [['host', new URL(origin).host], ...request.headers.map(withScheme)] },
        }),
      );
      return withAccounts(
        changeTexts({ entries, notTested: [] }, (text) => readdress.replaceIn(text)),
        missingAccounts,
        accounts,
      );
    },
  };
}
