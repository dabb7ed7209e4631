/** Describes a finding's requests by method and path, since an operation's name alone may mislead. Also describes the injected fault. */
import { isWholeRun } from '../../experiments/index.ts';
import { faultOf } from '../../faults/index.ts';
import type { ComparisonFinding, FindingRequest } from '../judge/finding.ts';
import type { Survey } from '../survey/survey.ts';

/** Leaves out the query string, which may contain a token. */
const REQUEST_LINE = /^([A-Z]+) (?:\w+:\/\/[^/\s]*)?(\/[^\s?#]*)/;
const MOST_ROUTES = 3;

/** A hand-written operation may send several requests. Names the routes that can write, or all routes if none can. */
function routesIn(requests: readonly string[]): string | null {
  const routes = [...new Set(requests.flatMap((request) => REQUEST_LINE.exec(request)?.slice(1).join(' ') ?? []))];
  const writing = routes.filter((route) => !/^(GET|HEAD|OPTIONS) /.test(route));
  const named = writing.length > 0 ? writing : routes;
  return [...named.slice(0, MOST_ROUTES), ...(named.length > MOST_ROUTES ? ['...'] : [])].join(', then ') || null;
}

/** `sent` lists the requests of one call. If it has no route, the requests of the operation's first successful call are used. */
export function routeOf({ starts, profiles }: Survey, operation: string, sent: readonly string[] = []): string | null {
  const { request, selectors = [] } = starts.recorded?.operations.find(({ name }) => name === operation) ?? {};
  if (request !== undefined) return selectors.length === 0 ? request : `${request}?${selectors.join('&')}`;
  return routesIn(sent) ?? routesIn(profiles.get(operation)?.found.outcome.answers[0]?.requests ?? []);
}

function requestsOf(
  survey: Survey,
  { evidence: { experiment, outcome, blamedCalls }, cause }: ComparisonFinding,
): readonly FindingRequest[] {
  const sentBy = (id: number): readonly string[] | undefined => outcome?.answers.find((answer) => answer.id === id)?.requests;
  const { calls, schedule } = experiment;
  const shown = blamedCalls ?? calls.filter(({ id }) => schedule.kind !== 'replay' || schedule.at.includes(id));
  const earlier = (cause?.statements ?? []).filter(
    (statement) => calls.every(({ operation }) => operation !== statement.operation) && !isWholeRun(experiment),
  );
  return [
    ...shown.map(({ operation, id }) => ({ operation, route: routeOf(survey, operation, sentBy(id)) })),
    ...earlier.map(({ operation }) => ({ operation, route: routeOf(survey, operation), isEarlier: true as const })),
  ];
}

export function describeRun(survey: Survey, finding: ComparisonFinding): Pick<ComparisonFinding, 'requests' | 'fault'> {
  const { experiment, outcome, serial } = finding.evidence;
  const reference = (serial?.experiment ?? experiment).schedule;
  const events = (outcome && faultOf(experiment)?.describe({ experiment, outcome }, reference, survey.timing).events) ?? [];
  return { requests: requestsOf(survey, finding), ...(events.length > 0 && { fault: events.join(' ') }) };
}
