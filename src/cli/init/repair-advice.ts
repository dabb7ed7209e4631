/** What `init program` advises when none of the operations that it wrote changes anything. A search of those could find no race. */
import { groupBy } from '../../base/core/index.ts';
import { countReplayed, type Exploration, type Rehearsal } from '../../services/project-reader/index.ts';
import { PROGRAM } from '../shell/help.ts';
import type { RunVerb } from './definition-template.ts';
import { printable, type Row, rowsOf } from './trial-report.ts';
import type { Job } from './trial-steps.ts';

interface Advice {
  readonly text: string;
  /** The page that explains it, as a path from docs. */
  readonly guide: string;
}

const MOST_REQUESTS = 3;
const GENERATED = 'reference/generated-operations.md';
const BY_HAND = 'reference/definition.md#operations';
const RECORD_ADVICE = `Next: ${PROGRAM} record (click through your application once, and its requests become the operations)`;

/** Call it before anything else is reported: without a login, most other failures are only consequences. */
export function reportMissingLogin({ io, redact }: Job, { workflow, replay }: Exploration): void {
  const reason = workflow?.missingLogin ?? replay?.missingLogin;
  const advice = `run \`${PROGRAM} record\`, and log in while it records`;
  if (reason !== undefined) io.out(redact(printable(`No login was found that works: ${advice}. ${reason}`)));
}

function adviceFor(status: number | null): Advice {
  if (status === 401)
    return {
      text: 'The requests probably lack a login. Log in within `prepare`, and send them with that client or token.',
      guide: 'reference/logins-and-mail.md',
    };
  if (status === 403)
    return {
      text: 'The requests probably lack a login, a role or a CSRF token. Log in within `prepare`, with an account that may write.',
      guide: 'reference/logins-and-mail.md',
    };
  if (status === 404 || status === 405)
    return {
      text: 'The path is probably wrong, or names a row that does not exist. Correct it, or create the row in `prepare`.',
      guide: GENERATED,
    };
  if (status === 429) return { text: 'A rate limit refuses the requests. Raise it with a variable in `env`.', guide: GENERATED };
  if (status !== null && status >= 500)
    return {
      text: 'The service probably lacks a table or a setting. Check `setup`, `env` and the stubs in `hosts`.',
      guide: 'guides/your-repository.md',
    };
  if (status !== null && status >= 400)
    return { text: 'The service probably refuses the values. Correct the bodies as its answers say.', guide: GENERATED };
  return { text: 'The reason for each is in the list above. Correct the request, or what it needs in `prepare`.', guide: GENERATED };
}

function describeFailures(failed: readonly Row[]): readonly Advice[] {
  const groups = [...groupBy(failed, ({ status }) => status)].sort(([, a], [, b]) => b.length - a.length);
  return groups.map(([status, rows]) => {
    const named = rows.slice(0, MOST_REQUESTS).map(({ request }) => request);
    const more = rows.length > named.length ? ` and ${rows.length - named.length} more` : '';
    const { text, guide } = adviceFor(status);
    return { text: printable(`${named.join(', ')}${more} ${status === null ? 'failed' : `got ${status}`}. ${text}`), guide };
  });
}

function adviceWithoutWrites({ source, interruption }: Exploration): Advice {
  if (interruption !== null) return { text: 'The trial run ended early, for the reason above. Remove that cause first.', guide: BY_HAND };
  const what =
    source === null ? '`operations` is only an example, which reads' : printable(`${source.location} has no request that writes`);
  return { text: `${what}. Add the requests that change data, or name a description with --openapi FILE.`, guide: BY_HAND };
}

/** Returns the lines that replace the next step, or null if an operation in `file` writes. */
export function describeRepairs(
  verb: RunVerb,
  file: string,
  exploration: Exploration,
  rehearsal: Rehearsal | null,
): readonly string[] | null {
  if (countReplayed(exploration.replay) > 0) return null;
  if (exploration.replay !== undefined)
    return [
      'No recorded request works yet, so a search could find no race.',
      '  The HAR file has to include the login, and to create what it later changes. See docs/guides/har-files.md in the package lightcone.',
      RECORD_ADVICE,
      `When a request works: ${PROGRAM} ${verb} ./${file}`,
    ];
  const writes = rowsOf(exploration, rehearsal).filter((row) => row.writes);
  if (writes.some(({ isOk, isIncluded }) => isOk && isIncluded)) return null;
  const failed = writes.filter(({ isOk }) => !isOk);
  const advice = failed.length === 0 ? [adviceWithoutWrites(exploration)] : describeFailures(failed);
  const guides = [...new Set(advice.map(({ guide }) => `docs/${guide}`))];
  return [
    'No operation changes anything yet, so a search could find no race.',
    ...advice.map(({ text }) => `  ${text}`),
    RECORD_ADVICE,
    `Or save a HAR file from the browser's network tab, and run: ${PROGRAM} init program --har FILE`,
    `Or edit \`operations\` in ${file}. See ${guides.join(' and ')} in the package lightcone.`,
    `When an operation writes: ${PROGRAM} ${verb} ./${file}`,
  ];
}
