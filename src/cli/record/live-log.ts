/** What `lightcone record` prints while it records. */
import {
  describeRequest,
  type Entry,
  FormerNames,
  isCallback,
  NewNames,
  type RecordedMail,
  type Role,
  Roles,
  refusalOf,
  selectorsOf,
  Winners,
} from '../../services/recording/index.ts';
import { oneLine } from '../../verdicts/report/index.ts';
import type { RecordJob } from './job.ts';

const MOST_PLACES = 5;
const MOST_LINKS = 10;
const LONGEST_MAIL = 600;
const ORIGIN = /^\w+:\/\/[^/]*/;

function doubtAboutLogin({ request, response }: Entry, { isLogin, isReading, isRefused }: Role): string | undefined {
  if (isRefused && isCallback(request))
    return 'the service has refused this login: if its issuer is in code, repeat that as OIDC_ISSUER in `env`';
  const isAskedAgain = isLogin && !isReading && response.status < 300 && /<input[^>]+type=["']?password/i.test(response.body);
  return isAskedAgain ? 'the answer asks for a password again, so this login has probably failed' : undefined;
}

export class LiveLog {
  /** The address of the recorder. */
  url = '';
  operationCount = 0;
  readonly leftOut: string[] = [];
  readonly shownNames = new Set<string>();
  readonly names = new NewNames();
  readonly #job: RecordJob;
  readonly #roles: Roles;
  readonly #formerNames: FormerNames;
  readonly #winners = new Winners();
  readonly #known = new Map<Entry, Role>();
  readonly #printed = new Set<string>();

  constructor(job: RecordJob) {
    this.#job = job;
    this.#roles = new Roles(job.takenNames);
    this.#formerNames = new FormerNames(job.fill({ entries: job.target.replaced, notTested: [] }).entries);
    for (const entry of job.earlier) this.names.of(entry);
    for (const entry of job.earlier) this.#winners.add({ ...this.#roles.add(entry), entry, isOperation: this.#roles.isOperation(entry) });
  }

  #print(line: string): void {
    this.#job.io.out(oneLine(this.#job.redact(line)));
  }

  /** Skips lines that were printed before. A page that polls would otherwise repeat them. */
  #printOnce(...lines: readonly string[]): void {
    if (!this.#printed.has(lines.join())) for (const line of lines) this.#print(line);
    this.#printed.add(lines.join());
  }

  printEntry(entry: Entry, error: string | undefined): void {
    const { request, response, effects = [] } = entry;
    const proposed = this.names.of(entry);
    const role = this.#known.get(entry) ?? this.#roles.add(entry, this.#formerNames.assign([entry]).get(entry) ?? proposed);
    this.#known.set(entry, role);
    const isOperation = this.#roles.isOperation(entry);
    const [winner] = this.#winners.add({ ...role, entry, isOperation });
    const isRaced = isOperation || winner !== undefined;
    this.operationCount += Number(isRaced);
    if (isRaced) this.shownNames.add(role.name);
    const doubt = doubtAboutLogin(entry, role);
    if (role.isReading && !isRaced && doubt === undefined && response.status < 500) return;
    const places = [...new Set(effects.map(({ place }) => place))];
    const changed = places.slice(0, MOST_PLACES).join(', ') + (places.length > MOST_PLACES ? ', ...' : '');
    const result = role.isRefused ? `refused with ${refusalOf(request, response)?.reason}` : String(response.status);
    const change = places.length > 0 ? `, changed ${changed}` : role.isRefused || isOperation ? '' : ', changed no data';
    const described = [describeRequest(request), ...selectorsOf(request)].join(' ');
    const rivalry = winner === undefined ? '' : `, perhaps because ${winner.name} came first: \`check\` sends both at once`;
    const details = [doubt, error && `the service printed: ${error}`].flatMap((line) => (line ? `      ${line}` : []));
    this.#printOnce(`  ${isRaced ? role.name : '-'}  ${described}  ${result}${change}${rivalry}`, ...details);
  }

  printLeftOut(text: string): void {
    this.leftOut.push(text);
    this.#printOnce(`  not recorded: ${text}`);
  }

  /** A link may name the address of production, which is not being recorded. */
  printMail({ to, subject, text, links, via }: RecordedMail): void {
    if (via === 'call') return;
    this.#print(`  mail to ${to.join(', ')}: ${subject}`);
    this.#print(
      `      ${this.#job
        .redact(text)
        .replace(/https?:\/\/\S+/g, '(link)')
        .replace(/\s+/g, ' ')
        .trim()
        .slice(0, LONGEST_MAIL)}`,
    );
    for (const link of [...new Set(links)].slice(0, MOST_LINKS)) {
      const [origin = this.url] = ORIGIN.exec(link) ?? [];
      this.#print(`      ${link.replace(ORIGIN, this.url)}${origin === this.url ? '' : ` (original host: ${origin})`}`);
    }
  }
}
