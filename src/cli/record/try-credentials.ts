/** Replays a new recording without the credentials that nothing explains, and tells the user what the file still holds. */
import {
  type Addition,
  type Entry,
  findSecretTraces,
  findUnneededCredentials,
  omitCredentials,
  type TrialResult,
  withheldVariableOf,
} from '../../services/recording/index.ts';
import { print, type RecordJob } from './job.ts';
import type { Replays } from './replays.ts';

const MOST_REQUESTS = 5;

/** The addition has to be saved already, which gives its requests the names that `skip` refers to. Rejects with LC_INTERRUPTED. */
export async function tryCredentials(job: RecordJob, replays: Replays, addition: Addition): Promise<TrialResult> {
  if (addition.credentials.size === 0) return { unneeded: new Map() };
  const { added } = job.target;
  const entries = addition.entries.map((entry, i) => ({ ...entry, name: added[i]?.name }));
  try {
    return await findUnneededCredentials(addition.credentials, (omitted) =>
      replays.observe([...job.earlier, ...omitCredentials(entries, omitted)]),
    );
  } catch (error) {
    const variables = Array.from(addition.credentials.keys(), (label) => `${withheldVariableOf(label)} for ${label}`).join(', ');
    return { unneeded: new Map(), doubt: replays.explain(error, `is saved with variables in place of credentials: ${variables}`) };
  }
}

export function printPrivateContent(job: RecordJob, { credentials, fields }: Addition, { unneeded, doubt }: TrialResult): void {
  const kept = [...credentials.keys()].filter((label) => !unneeded.has(label));
  const why = doubt === undefined ? 'the replay needs them' : `no replay could show that they are not needed (${doubt})`;
  if (unneeded.size > 0) print(job, `Left out, because the replay works without them: ${[...unneeded.keys()].join(', ')}.`);
  if (kept.length > 0) print(job, `Saved with their values, because ${why}: ${kept.join(', ')}.`);
  if (fields.length > 0) print(job, `Saved as they were sent: ${fields.join(', ')}.`);
  if (job.program.isCopy) print(job, 'The recording contains your login and values of your database, so git ignores it too.');
  else if (kept.length + fields.length > 0)
    print(job, 'Before you commit, move any real secret among these to an env file, and write {{env:NAME}} in the recording.');
}

/** Names the secrets that no placeholder can stand for. `added` are the new entries with their secrets, and `saved` is the whole file. */
export function printSecretTraces(job: RecordJob, added: readonly Entry[], saved: readonly Entry[]): void {
  const [values, own] = [job.readPrivateValues(), new Set(job.target.added)];
  const describe = (entries: readonly Entry[]): string =>
    Array.from(findSecretTraces(entries, values), ([name, requests]) => {
      const more = requests.size > MOST_REQUESTS ? ` and ${requests.size - MOST_REQUESTS} more` : '';
      return `${name} in ${[...requests].slice(0, MOST_REQUESTS).join(', ')}${more}`;
    }).join('; ');
  const [removed, kept] = [describe(added), describe(saved.filter((entry) => !own.has(entry)))];
  if (removed !== '')
    print(
      job,
      `Saved as REDACTED, because no placeholder fits: ${removed}. Unless the service hands that value out, the request may not replay: put the value as it was sent into an env file, and record again.`,
    );
  if (kept !== '')
    print(
      job,
      `Earlier requests still contain a secret, because no placeholder fits: ${kept}. Edit them or record with --fresh before you commit.`,
    );
}
